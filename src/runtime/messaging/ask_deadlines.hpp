/// @file
/// The deadline of an ask, as its receiver sees it.
///
/// A request cannot carry its deadline: `within` runs after the send, and a future that nobody
/// awaits never expires. So the receiver reads the timer of the ask when it needs the deadline.
#pragma once

#include <cstdint>

#include "casty/core/detail/ask_state.hpp"

namespace casty::detail {

struct ask_deadline {
  duration left = duration::max();     // the maximum: the caller does not wait with a timeout
  std::uint16_t timeout = UINT16_MAX;  // see `pack_timeout`; a greater one is longer

  [[nodiscard]] bool is_expired() const noexcept { return left <= duration(); }
  /// Half of the timeout has passed, or all of it.
  [[nodiscard]] bool is_late() const noexcept;
};

/// @param now  By the clock of the asker's system.
/// @thread     Any that holds a `reply_to` of the ask.
[[nodiscard]] ask_deadline deadline_of(const ask_state* ask, duration now) noexcept;
/// The same, but it reads the clock.
[[nodiscard]] ask_deadline deadline_of(const ask_state* ask) noexcept;

/// For an ask without a timer, which stands for another one: its receiver then sees the deadline
/// of that ask. The ask itself does not end at that time.
void show_deadline(ask_state* ask, const ask_deadline& deadline, duration now) noexcept;

}  // namespace casty::detail
