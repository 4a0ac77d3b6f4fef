/// @file
/// Lets the thread of a journal wait briefly for the writers to which it has just replied.
///
/// Busy entities write again within microseconds. A thread that takes the first of them at once
/// needs a second commit for the others, and a thread that sleeps must be woken.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <utility>

#include "runtime/memory/brief_wait.hpp"

namespace casty::detail {

/// @thread  The journal's, except `count_operation`.
class returning_writers {
 public:
  void count_operation() noexcept { operations_.fetch_add(1, std::memory_order_relaxed); }
  /// Call it before the replies are sent.
  void expect(std::uint64_t writers) noexcept {
    expected_ = writers == 0 ? 0 : operations_.load(std::memory_order_relaxed) + writers;
  }

  /// Spins, so after a wait in vain it skips the next ones, each time twice as many.
  void wait() noexcept {
    const std::uint64_t expected = std::exchange(expected_, 0);
    if (expected == 0) {
      return;
    }
    if (skips_left_ != 0) {
      --skips_left_;
      return;
    }
    std::uint64_t seen = operations_.load(std::memory_order_relaxed);
    for (unsigned spins = 0; seen < expected && spins < spins_max; ++spins) {
      relax();
      seen = operations_.load(std::memory_order_relaxed);
    }
    skips_ = seen >= expected ? skips_ / 2 : std::min((2 * skips_) + 1, skips_max);
    skips_left_ = seen >= expected ? 0 : skips_;
  }

 private:
  // Longer than a parked worker needs to wake: see `bench_persist_sqlite`.
  static constexpr unsigned spins_max = 8000;
  static constexpr unsigned skips_max = 255;

  std::atomic<std::uint64_t> operations_ = 0;
  std::uint64_t expected_ = 0;
  unsigned skips_ = 0;
  unsigned skips_left_ = 0;
};

}  // namespace casty::detail
