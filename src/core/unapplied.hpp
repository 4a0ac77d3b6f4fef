/// @file
/// Marks the reason of a failed ask whose request has certainly had no effect.
///
/// The codes `mailbox_full`, `full` and `unavailable` do not prove that. A handler may have changed
/// its state and passed the `reply_to` on, or an earlier attempt may have been applied. The mark
/// is the end of the reason, so it passes through nodes of all releases. If a reason is cut or
/// lost, the outcome counts as unknown.
#pragma once

#include <string>
#include <string_view>

#include "casty/core/error.hpp"
#include "core/error_detail.hpp"

namespace casty::detail {

/// Empty for other codes. Nodes exchange these texts, so they never change. They differ, because a
/// `reason_scope` may also explain other asks that fail meanwhile.
[[nodiscard]] constexpr std::string_view unapplied_mark(errc code) noexcept {
  switch (code) {
    case errc::mailbox_full:
      return " has not reached its handler";
    case errc::full:
      return "; the request was not applied";
    case errc::unavailable:
      return "; the request was not sent";
    default:
      return {};
  }
}

[[nodiscard]] inline std::string with_unapplied_mark(errc code, std::string_view reason) {
  return std::string(reason).append(unapplied_mark(code));
}

[[nodiscard]] inline std::string without_unapplied_mark(errc code, std::string reason) {
  if (reason.ends_with(unapplied_mark(code))) {
    reason.resize(reason.size() - unapplied_mark(code).size());
  }
  return reason;
}

/// The reason of `mailbox_full` names the dropped message, which must be the request itself. Any
/// other message has only carried its `reply_to`.
[[nodiscard]] inline bool has_unapplied_mark(const error& failure) {
  const std::string_view mark = unapplied_mark(failure.code());
  const std::string_view text = detail_of(failure);
  if (failure.code() == errc::mailbox_full) {
    const std::string_view request = text.substr(0, text.find(" to entity '"));
    return text.ends_with(": " + with_unapplied_mark(errc::mailbox_full, request));
  }
  return !mark.empty() && text.ends_with(mark);
}

}  // namespace casty::detail
