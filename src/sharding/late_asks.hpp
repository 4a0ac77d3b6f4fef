/// @file
/// The rules for asks whose callers have given up, or are about to.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>

#include "runtime/messaging/ask_deadlines.hpp"

namespace casty::sharding {

/// If only expired asks were skipped, each remaining one would begin just before its deadline, and
/// finish after it. If late ones were always skipped, a harmless burst would lose many of its asks.
/// So an expired ask shows an overload, and only then are late asks skipped, too.
///
/// Invariant: an ask is never skipped because of asks with a shorter timeout.
///
/// @thread  Any.
class late_asks {
 public:
  /// @param deadline  Of a late ask.
  [[nodiscard]] bool skips(const detail::ask_deadline& deadline, duration now);

 private:
  std::mutex mutex_;
  std::uint16_t timeout_ = 0;  // the longest one that is skipped
  duration ends_at_;
};

/// Finds a type without `skips_late` that works mostly on expired asks.
///
/// @thread  Any.
class expired_share {
 public:
  void count_timely() noexcept {
    if (is_counting_.load(std::memory_order_relaxed)) {
      timely_.fetch_add(1, std::memory_order_relaxed);
    }
  }
  /// True if most asks of the last 30 s had expired. It is true at most once in 10 minutes.
  [[nodiscard]] bool count_expired(duration now);

 private:
  std::atomic<bool> is_counting_ = false;
  std::atomic<std::uint64_t> timely_ = 0;
  std::mutex mutex_;
  std::uint64_t expired_ = 0;
  duration began_at_;
  duration last_expired_at_;
  duration silent_until_;
};

}  // namespace casty::sharding
