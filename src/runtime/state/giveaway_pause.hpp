/// @file
/// Keeps a busy worker from giving actors away again and again, if a join undoes that each time.
#pragma once

#include <algorithm>
#include <cstdint>

#include "runtime/state/cell.hpp"

namespace casty::detail {

/// A worker with heavy rounds gives away half of its runnable actors, and does not look at their
/// partners. If they all wait for one actor, the second worker cannot help, and the join of
/// placement.hpp brings them together again. Each such return makes the next pause longer.
///
/// @thread  The worker's.
class giveaway_pause {
 public:
  [[nodiscard]] bool is_over(std::int64_t now) const noexcept { return now >= ends_at_; }

  /// @param witness  One of the actors that leave.
  void note_giveaway(actor_key witness, const worker_inbox& taker, std::int64_t now) noexcept {
    if (taker_ != nullptr) {
      pause_ns_ = 0;  // the last one has held
    }
    witness_ = witness;
    taker_ = &taker;
    given_at_ = now;
  }
  /// A join has brought this actor to the worker.
  void note_joined(actor_key actor, std::int64_t now) noexcept {
    if (actor == witness_) {
      note_undone(now);
    }
  }
  /// A join sends actors of the worker to another one.
  void note_following(const worker_inbox& receiver, std::int64_t now) noexcept {
    if (&receiver == taker_) {
      note_undone(now);
    }
  }

 private:
  // A later join is due to a change of the load.
  static constexpr std::int64_t undone_within_ns = 100'000'000;
  // A giveaway and its join take 1 to 2 ms: see `bench_concurrent_sorted_list`.
  static constexpr std::int64_t first_pause_ns = 16'000'000;
  static constexpr std::int64_t pause_ns_max = 4'000'000'000;
  static constexpr std::int64_t growth = 16;

  void note_undone(std::int64_t now) noexcept {
    if (taker_ != nullptr && now - given_at_ < undone_within_ns) {
      taker_ = nullptr;
      pause_ns_ = std::clamp(growth * pause_ns_, first_pause_ns, pause_ns_max);
      ends_at_ = now + pause_ns_;
    }
  }

  actor_key witness_ = {};
  const worker_inbox* taker_ = nullptr;  // null after the giveaway was undone
  std::int64_t given_at_ = 0;
  std::int64_t pause_ns_ = 0;
  std::int64_t ends_at_ = INT64_MIN;
};

}  // namespace casty::detail
