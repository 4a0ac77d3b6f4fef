/// @file
/// `ask_queue`: how long the asks in the mailbox of an entity have waited.
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "casty/core/duration.hpp"
#include "casty/core/error.hpp"

namespace casty::detail {

/// A blocked entity cannot refuse anything, so its shard actor must. That actor cannot look into
/// the mailbox. It remembers when it has sent each ask, and the entity only counts those that have
/// left the mailbox.
///
/// Invariant: asks leave in the order in which they were added.
class ask_queue {
 public:
  ask_queue(duration wait_max, duration now) noexcept
      : wait_max_(wait_max), in_storage_since_(now.count()) {}

  // For the shard actor.
  void add(duration now);
  /// Whether the oldest ask has waited for longer than `wait_max`.
  [[nodiscard]] bool stands(duration now);
  [[nodiscard]] bool has_any_left() const noexcept { return left_ != 0; }

  /// @thread  Any.
  void note_left() noexcept { left_.fetch_add(1, std::memory_order_relaxed); }
  /// The failure for a refused attempt of `exactly_once`. Its sender repeats `unavailable`: the
  /// entity waits for its storage, as in a failover, or still catches up after such a wait.
  ///
  /// @thread  Any.
  [[nodiscard]] errc refusal_of_attempt(duration now) const noexcept;

  // For the entity. It recovers at first.
  void begin_storage_wait(duration now, bool is_recovery) noexcept;
  void end_storage_wait(duration now) noexcept;

 private:
  /// Asks that were added at about the same time.
  struct group {
    duration added_at;
    std::uint64_t last;
  };

  void drop_left();

  duration wait_max_;
  std::vector<group> groups_;
  std::uint64_t added_ = 0;
  std::atomic<std::uint64_t> left_ = 0;
  std::atomic<bool> is_recovering_ = true;
  std::atomic<std::int64_t> in_storage_since_;  // INT64_MAX: it does not wait
  std::atomic<std::int64_t> catches_up_until_ = 0;
};

}  // namespace casty::detail
