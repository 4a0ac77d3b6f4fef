/// @file
/// Reads the `opcode::no_reply` of release 0.7. Until it has connected to the asker, a node of that
/// release sends a code in place of the fact that an attempt or a request is stale.
#pragma once

#include "casty/core/detail/failure.hpp"
#include "casty/core/error.hpp"

namespace casty::remote::previous {

[[nodiscard]] constexpr detail::failure_cause cause_in(errc code) noexcept {
  if (code == errc::conflict) {
    return detail::failure_cause::stale_attempt;
  }
  return code == errc::bad_argument ? detail::failure_cause::stale_request
                                    : detail::failure_cause::none;
}

}  // namespace casty::remote::previous
