/// @file
/// Measures how long a peer takes to acknowledge messages.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

#include "casty/core/duration.hpp"
#include "net/transport/transport.hpp"

namespace casty::net {

/// Times one message at once, so most messages cost no reading of the clock.
class ack_delay {
 public:
  /// The number of unacknowledged messages has changed.
  void changed(std::size_t to, const transport& clock) noexcept {
    if (const std::size_t from = std::exchange(open_, to); to < from && ahead_ != 0) {
      ahead_ -= std::min(ahead_, from - to);
      if (ahead_ == 0) {
        ended_at_ = clock.recent_boot_time();
        last_ = ended_at_ - began_at_;
      }
    }
    if (ahead_ == 0 && to != 0) {
      ahead_ = to;
      began_at_ = clock.recent_boot_time();
    }
  }

  /// The wait of the timed message so far, or that of the one before it, if it was recent.
  [[nodiscard]] duration read(duration now) const noexcept {
    return std::max(ahead_ == 0 ? duration() : now - began_at_,
                    now - ended_at_ < duration::seconds(5) ? last_ : duration());
  }

 private:
  std::size_t open_ = 0;
  std::size_t ahead_ = 0;  // the timed message and earlier ones; 0: none is timed
  duration began_at_;
  duration ended_at_;
  duration last_;
};

}  // namespace casty::net
