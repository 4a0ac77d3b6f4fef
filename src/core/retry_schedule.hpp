/// @file
/// The pauses between the attempts of casty's own work, and the errors that no attempt can end.
#pragma once

#include <algorithm>
#include <cstdint>

#include "casty/core/duration.hpp"
#include "casty/core/error.hpp"

namespace casty::detail {

/// Whether an ask with this failure fails again until a program or its configuration changes.
[[nodiscard]] constexpr bool is_lasting(errc failure) noexcept {
  switch (failure) {
    case errc::timeout:
    case errc::no_reply:
    case errc::dead_target:
    case errc::would_block:
    case errc::mailbox_full:
    case errc::overloaded:
    case errc::system_terminated:  // another node takes over
    case errc::persist_failed:
    case errc::conflict:
    case errc::corrupt:  // another copy may be intact
    case errc::full:
    case errc::unavailable:
      return false;
    case errc::already_taken:
    case errc::name_taken:
    case errc::bad_name:
    case errc::not_copyable:
    case errc::bad_behavior:
    case errc::not_restartable:
    case errc::bad_argument:
    case errc::schema_mismatch:
    case errc::unknown_type:
    case errc::too_large:
    case errc::not_event_sourced:
    case errc::start_failed:
    case errc::handler_failed:
    case errc::key_reused:
      return true;
  }
  return false;  // the code of a later release
}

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
