/// @file
/// Carries messages from a shard actor to an entity on another thread, and keeps those that arrive
/// after the entity has stopped itself.
#pragma once

#include <atomic>
#include <cstddef>
#include <list>
#include <memory>
#include <mutex>
#include <vector>

#include "casty/sharding/detail/shard_parcel.hpp"
#include "sharding/parcel_queue.hpp"

namespace casty::detail {
struct worker;
}  // namespace casty::detail

namespace casty::sharding {

/// Set while a relay delivers a parcel, which must then enter the mailbox through this worker. If
/// the entity is migrating, a send would put the message behind later ones.
inline constinit thread_local detail::worker* relaying_worker = nullptr;

/// A caller can see the last reply of an entity, and send again, before the shard actor learns that
/// the entity has stopped. Such a message has to start the next incarnation.
///
///  1. The shard actor queues the parcel here, and sends a call to the entity's worker. The call
///     keeps the position of the parcel among the other messages to the entity.
///  2. The worker runs the call between two turns. It moves the oldest parcel into the mailbox,
///     unless the entity is stopping or has ended.
///  3. When the entity has ended, the shard actor takes the remaining parcels back.
///
/// @thread  The one of the shard actor. The worker may run the destructor.
class entity_relay : public std::enable_shared_from_this<entity_relay> {
 public:
  explicit entity_relay(const detail::actor_handle& entity) noexcept : entity_(entity) {}
  entity_relay(const entity_relay&) = delete;
  entity_relay& operator=(const entity_relay&) = delete;
  /// The remaining parcels become dead letters.
  ~entity_relay();

  /// Further messages should bypass the relay, so that the capacity of the mailbox limits them.
  [[nodiscard]] bool is_full() const noexcept {
    return size_.load(std::memory_order_relaxed) >= waiting_max;
  }
  /// @param asks  For a parcel with an ask: see `shard_parcel::deliver_ask`.
  void send(detail::parcel_ptr parcel, std::shared_ptr<detail::ask_queue> asks);
  /// Moves the remaining parcels to the front of `later`. The entity must have ended.
  void take_back(std::vector<detail::parcel_ptr>& later);

 private:
  struct call;

  [[nodiscard]] detail::parcel_ptr take_oldest();

  detail::actor_handle entity_;
  std::mutex mutex_;
  std::list<detail::parcel_ptr> parcels_;  // an empty `parcel_queue` would allocate memory
  std::atomic<std::size_t> size_ = 0;
};

}  // namespace casty::sharding
