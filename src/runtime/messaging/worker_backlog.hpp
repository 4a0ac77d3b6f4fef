/// @file
/// `worker_backlog`: how long the entities of a type are expected to wait for the node's workers.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>

#include "casty/core/duration.hpp"
#include "runtime/messaging/drain_meter.hpp"

namespace casty::detail {

/// Entities take turns, so a long mailbox hardly delays the asks to entities with short mailboxes.
/// Entities migrate between workers, so all workers share one estimate.
///
/// Only time in which a worker is behind counts as a cost. So entities that wait for their storage
/// or for another actor do not make idle workers appear overloaded.
///
/// @thread  Any.
class worker_backlog {
 public:
  /// @param horizon  The estimate ends this long after the last long lap of a worker.
  explicit worker_backlog(duration horizon) noexcept : horizon_(horizon), meter_(horizon) {}

  /// The number of asks in the mailbox of an entity has changed.
  void note_mailbox(std::uint64_t old_size, std::uint64_t new_size) noexcept;
  /// An entity has taken an ask from its mailbox.
  ///
  /// @param lap  The age of its worker's lap: see `worker::check_lap`.
  void note_taken(duration now, duration lap) noexcept;
  /// The work of other entities that a new ask would wait for; 0 while the workers keep up.
  ///
  /// @param ahead  The number of asks in the mailbox of its own entity.
  [[nodiscard]] duration work_before(std::uint64_t ahead, duration now) const noexcept;

 private:
  static constexpr std::int64_t never = INT64_MIN;

  [[nodiscard]] bool is_measuring(duration now) const noexcept;

  duration horizon_;
  std::atomic<std::int64_t> asks_ = 0;
  std::atomic<std::int64_t> entities_ = 0;  // that have these asks
  std::atomic<std::int64_t> long_lap_at_ns_ = never;
  std::atomic<std::int64_t> per_ask_ns_ = 0;
  std::mutex mutex_;  // for the following fields; taken only while measuring
  drain_meter meter_;
  duration taken_at_;
};

}  // namespace casty::detail
