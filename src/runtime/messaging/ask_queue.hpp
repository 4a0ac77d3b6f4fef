/// @file
/// `ask_queue`: how long a new ask is expected to wait in the mailbox of an entity.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "casty/core/duration.hpp"
#include "casty/core/error.hpp"
#include "runtime/messaging/drain_meter.hpp"
#include "runtime/messaging/worker_backlog.hpp"

namespace casty::detail {

/// A blocked entity cannot refuse anything, so its shard actor must. That actor cannot look into
/// the mailbox. It remembers when it has sent each ask, and the entity only counts those that have
/// left the mailbox.
///
/// Invariant: asks leave in the order in which they were added.
class ask_queue {
 public:
  /// @param horizon  The scale of the waits that matter, which sets the precision.
  /// @param workers  Counts this entity while it has asks.
  ask_queue(duration horizon, duration now, std::shared_ptr<worker_backlog> workers) noexcept;
  ask_queue(const ask_queue&) = delete;
  ask_queue& operator=(const ask_queue&) = delete;
  ~ask_queue();

  // For the shard actor.
  void add(duration now);
  /// The time that the waiting asks need at the rate at which asks have left, and at least the time
  /// since an ask has left. Each call is also a sample of that rate. While the rate is unknown,
  /// this is the age of the oldest ask.
  [[nodiscard]] duration expected_wait(duration now);
  [[nodiscard]] std::uint64_t waiting() const noexcept {
    return waiting_.load(std::memory_order_relaxed);
  }

  /// See `replay_line`; 0 unless the entity waits for a turn of a long replay.
  [[nodiscard]] std::uint64_t replay_ticket() const noexcept {
    return replay_ticket_.load(std::memory_order_relaxed);
  }

  /// The time that such a replay still needs within its turns; 0 if that is unknown.
  [[nodiscard]] duration replay_work() const noexcept {
    return duration::nanoseconds(replay_work_ns_.load(std::memory_order_relaxed));
  }

  /// @thread  Any.
  void note_left() noexcept;
  /// The failure for a refused attempt of `exactly_once`. Its sender repeats `unavailable`: the
  /// entity waits for its storage, as in a failover, or still catches up after such a wait.
  ///
  /// @thread  Any.
  [[nodiscard]] errc refusal_of_attempt(duration now) const noexcept;

  // For the entity. It recovers at first.
  void begin_storage_wait(duration now, bool is_recovery) noexcept;
  void end_storage_wait(duration now) noexcept;
  void set_replay_ticket(std::uint64_t ticket) noexcept {
    replay_ticket_.store(ticket, std::memory_order_relaxed);
  }
  void set_replay_work(duration work) noexcept {
    replay_work_ns_.store(work.count(), std::memory_order_relaxed);
  }

 private:
  /// Asks that were added at about the same time.
  struct group {
    duration added_at;
    std::uint64_t last;
  };

  /// Exists while the queue stands, so other entities do not pay for its memory.
  struct backlog {
    drain_meter meter;
    duration sampled_at;
    std::uint64_t left;
    duration kept_until;  // even if the queue does not stand
  };

  [[nodiscard]] std::uint64_t left() const noexcept { return added_ - waiting(); }
  [[nodiscard]] duration precision() const noexcept;
  void drop_left();

  duration horizon_;
  std::shared_ptr<worker_backlog> workers_;
  std::vector<group> groups_;
  std::unique_ptr<backlog> backlog_;
  std::uint64_t added_ = 0;
  std::atomic<std::uint64_t> waiting_ = 0;
  std::atomic<std::uint64_t> replay_ticket_ = 0;
  std::atomic<std::int64_t> replay_work_ns_ = 0;
  std::atomic<bool> is_recovering_ = true;
  std::atomic<std::int64_t> in_storage_since_;  // INT64_MAX: it does not wait
  std::atomic<std::int64_t> catches_up_until_ = 0;
};

}  // namespace casty::detail
