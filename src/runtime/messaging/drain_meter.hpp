/// @file
/// `drain_meter`: estimates the time that a queue needs to work off its items.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "casty/core/duration.hpp"

namespace casty::detail {

/// Measures the rate at which items leave a queue, in steps. The longest step does not count, so
/// one slow handler, a stalled write or a pause of the process is not taken for the usual cost.
///
/// @thread  One at a time.
class drain_meter {
 public:
  /// @param horizon  The meter remembers about this much time, and at least two steps.
  explicit drain_meter(duration horizon) noexcept : horizon_ns_(horizon.count()) {}

  /// The least measured time that gives an estimate.
  [[nodiscard]] duration evidence_min() const noexcept {
    return duration::nanoseconds(horizon_ns_ / 10);
  }
  void add_step(duration time, std::int64_t items) noexcept {
    if (newer_.time_ns >= horizon_ns_ / 2) {
      older_ = std::exchange(newer_, {});
    }
    newer_.time_ns += time.count();
    newer_.longest_ns = std::max(newer_.longest_ns, time.count());
    newer_.items += items;
  }
  void reset() noexcept { older_ = newer_ = {}; }
  /// 0 if the meter has measured too little.
  [[nodiscard]] duration time_per_item() const noexcept {
    const std::int64_t time_ns =
        older_.time_ns + newer_.time_ns - std::max(older_.longest_ns, newer_.longest_ns);
    const std::int64_t items = older_.items + newer_.items - 1;
    return duration::nanoseconds(items > 0 && time_ns >= evidence_min().count() ? time_ns / items
                                                                                : 0);
  }

 private:
  struct window {
    std::int64_t time_ns = 0;
    std::int64_t longest_ns = 0;
    std::int64_t items = 0;
  };

  std::int64_t horizon_ns_;
  window older_;
  window newer_;
};

}  // namespace casty::detail
