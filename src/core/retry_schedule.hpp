/// @file
/// The pauses between the attempts of casty's own work.
#pragma once

#include <algorithm>
#include <cstdint>

#include "casty/core/duration.hpp"
#include "casty/core/error.hpp"

namespace casty::detail {

struct retry_pauses {
  duration first;
  duration longest = first;
  std::int64_t factor = 2;

  /// @param previous  0 before the first pause.
  [[nodiscard]] constexpr duration after(duration previous) const noexcept {
    return std::min(std::max(duration::nanoseconds(factor * previous.count()), first), longest);
  }
};

/// Attempts in a row must neither overload their target nor continue unnoticed for ever. The
/// schedule gives their pauses and their end. It reads no clock.
///
/// Invariant: until `reset`, the pauses do not shrink, and none is longer than `longest`.
class retry_schedule {
 public:
  explicit constexpr retry_schedule(retry_pauses pauses,
                                    duration deadline = duration::max()) noexcept
      : pauses_(pauses), deadline_(deadline) {}

  /// An attempt has failed. Returns the pause before the next one.
  [[nodiscard]] constexpr duration next_pause() noexcept { return pause_ = pauses_.after(pause_); }
  [[nodiscard]] constexpr bool has_failed() const noexcept { return pause_ != duration(); }
  constexpr void reset() noexcept { pause_ = {}; }
  [[nodiscard]] constexpr duration time_left(duration now) const noexcept {
    return deadline_ - now;
  }
  [[nodiscard]] constexpr bool has_ended(duration now) const noexcept { return now >= deadline_; }

 private:
  retry_pauses pauses_;
  duration deadline_;
  duration pause_;
};

}  // namespace casty::detail
