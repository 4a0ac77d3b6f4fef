/// @file
/// The event bus: subscriptions to the events of an actor system.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <unordered_map>
#include <vector>

#include "casty/runtime/events.hpp"
#include "runtime/state/cell.hpp"

namespace casty::detail {

struct log_sink;

/// An event costs a lock and the calls of the subscribers to its type. Without any subscription in
/// the system, it costs one load.
///
/// Subscriptions of an actor end with the actor, because the event bus watches it: see
/// `watch_record`.
/// @thread  Any.
class event_bus {
 public:
  struct callback {
    subscriber operations;
    std::shared_ptr<void> closure;
    std::shared_ptr<std::atomic<bool>> is_destroyed;  // whether the closure is destroyed
    actor_key actor = {};                             // the subscriber; null if it is not an actor
  };
  struct added {
    std::uint64_t number;
    bool is_first_of_actor;  // the actor is not watched yet
  };

  /// @param actor  The subscriber; null if it is not an actor.
  added add(const void* key, callback call, const actor_handle& actor);
  void remove(std::uint64_t number) noexcept;
  /// The same, and waits until the callback has been destroyed. Does not wait if called by a
  /// callback.
  void remove_and_wait(std::uint64_t number) noexcept;
  void remove_all_of(const actor_handle& actor) noexcept;
  /// @param cause  An actor that does not receive the event.
  void publish(type_key& type, const void* event, const log_sink& log,
               const actor_key& cause = {}) noexcept;
  [[nodiscard]] bool empty() const noexcept { return count_.load(std::memory_order_relaxed) == 0; }
  /// Ends all subscriptions.
  void clear() noexcept;

 private:
  using callbacks = std::vector<callback>;

  struct topic {
    std::map<std::uint64_t, callback> subscriptions;  // by number, which is the order of calls
    // A copy for `publish`, made when it is needed: a subscriber may subscribe or unsubscribe while
    // it is called.
    std::shared_ptr<const callbacks> called;
  };
  struct subscription {
    const void* key;
    actor_key actor;
  };
  // Objects that a change has removed. They are destroyed without the lock.
  struct removed {
    callback call;
    std::shared_ptr<const callbacks> called;
  };

  [[nodiscard]] std::shared_ptr<const callbacks> callbacks_of(const void* key);
  [[nodiscard]] removed take(std::uint64_t number) noexcept;

  std::mutex mutex_;
  std::unordered_map<const void*, topic> topics_;
  std::unordered_map<std::uint64_t, subscription> subscriptions_;
  // Each living actor that has ever subscribed, even if it has unsubscribed since.
  std::unordered_map<actor_key, std::set<std::uint64_t>, actor_key_hash> actors_;
  std::uint64_t next_ = 1;
  std::atomic<std::size_t> count_{0};
};

/// Ends the subscriptions of an actor that has ended.
/// @param home  An inbox of the system that publishes the events. That system may have terminated.
void end_subscriptions(worker_inbox& home, const actor_handle& actor) noexcept;

/// Owns `closure` from the start, even if it throws.
[[nodiscard]] event_bus::callback make_callback(subscriber operations, void* closure);

}  // namespace casty::detail
