/// @file
/// `type_limits`: keeps the backlogs of one type on this node small. See docs/overload.md.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "persistence/log/replay_line.hpp"
#include "persistence/messages/wake_host.hpp"
#include "runtime/messaging/worker_backlog.hpp"
#include "runtime/services/measures.hpp"
#include "runtime/services/place_pool.hpp"
#include "sharding/admission.hpp"
#include "sharding/late_asks.hpp"
#include "sharding/parcel_queue.hpp"
#include "sharding/repeated_request.hpp"

namespace casty::sharding {

/// See `sharding_options`.
struct chosen_limits {
  bool skips_late = false;
  duration wait_max = {};
  std::uint32_t waking_max = 0;
  std::uint32_t running_max = 0;
  detail::message_limits messages = {};
};

/// The shards of a type share its journal and its workers, so they also share these limits.
///
/// @thread  Any.
class type_limits {
 public:
  /// For all messages that wait in the shard actors: for a move of their shard, for an entity that
  /// stops, or behind earlier asks.
  static constexpr std::size_t queued_bytes_max = std::size_t{256} << 20U;
  /// The most entities that run only because of their reminders.
  static constexpr std::int64_t woken_max = 10'000;

  /// @param system  Null only for tests whose messages have no asks.
  type_limits(detail::system_services* system, const chosen_limits& chosen,
              std::uint32_t num_shards, std::shared_ptr<detail::entity_meter> meter);

  [[nodiscard]] const chosen_limits& chosen() const noexcept { return chosen_; }
  /// Otherwise only a sample of the asks is checked, for a warning.
  [[nodiscard]] bool checks_asks() const noexcept {
    return chosen_.skips_late || chosen_.wait_max != duration();
  }
  [[nodiscard]] duration now() const noexcept;
  /// See `wake_host`.
  [[nodiscard]] std::uint64_t process() const noexcept { return process_; }
  [[nodiscard]] detail::entity_meter& meter() const noexcept { return *meter_; }

  /// See `entity_host`.
  [[nodiscard]] bool skips(const detail::ask_state* ask, const detail::cell* entity) noexcept;
  /// The same for a message whose entity has not started.
  [[nodiscard]] bool skips(const shard_parcel& parcel) noexcept;
  /// Fails the ask of a parcel, and records the cause for the operator.
  void refuse(const shard_parcel& parcel, overload_cause cause, errc failure = errc::overloaded);
  /// The same for an attempt whose entity is far from the end of a long replay. Its sender learns
  /// the expected wait. False if this function has not refused it.
  ///
  /// @param is_behind  The mailbox refuses the attempt anyway.
  [[nodiscard]] bool refuses_for_replay(const shard_parcel& parcel, const detail::ask_queue& asks,
                                        bool is_behind);
  /// Whether a message to another node must be refused, because its reply would come too late.
  ///
  /// @param peer  The shard actor on that node; null if it is not known yet.
  [[nodiscard]] bool is_link_behind(const shard_header& header,
                                    const detail::actor_handle* peer) const;
  /// The parcel arrives while starts have waited for a second.
  void note_slow_starts(const shard_parcel& parcel);
  [[nodiscard]] const std::shared_ptr<detail::worker_backlog>& workers() const noexcept {
    return workers_;
  }
  /// Whether the parcel may wait. From then on it counts, until it is destroyed.
  ///
  /// @param queued  The messages before it. Repeated calls have a limit for that number, too.
  [[nodiscard]] bool may_wait(shard_parcel& parcel, std::size_t queued);
  /// The same for a request that has not been sent.
  [[nodiscard]] bool may_wait(detail::repeated_request& request);

  detail::place_pool replays;
  detail::place_pool long_replays;
  detail::replay_line long_replay_line;
  detail::place_pool writes;
  detail::place_pool large_snapshots;
  std::optional<detail::place_pool> wake_ups;  // with `waking_max`
  std::optional<detail::place_pool> running;   // with `running_max`
  std::atomic<std::int64_t> woken = 0;

 private:
  /// Adds the bytes of a message, unless the sum would exceed the limit.
  template <class Message>
  [[nodiscard]] bool charge(Message& message, std::size_t limit);
  template <class Name>
  [[nodiscard]] bool check(const detail::ask_state* ask, const Name& name) noexcept;
  template <class Name>
  void note_overload(std::string_view effect, const Name& name) noexcept;

  detail::system_services* system_;
  chosen_limits chosen_;
  std::shared_ptr<detail::entity_meter> meter_;
  std::uint64_t process_;
  late_asks late_asks_;
  expired_share expired_share_;
  detail::log_limit sample_limit_;
  std::atomic<std::size_t> queued_bytes_ = 0;
  // Asks in mailboxes may outlive the type.
  std::shared_ptr<detail::worker_backlog> workers_ =
      std::make_shared<detail::worker_backlog>(chosen_.wait_max);
};

}  // namespace casty::sharding
