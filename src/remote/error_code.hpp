/// @file
/// Converts the error code in a message of another node.
#pragma once

#include <cstdint>

#include "casty/core/error.hpp"

namespace casty::remote {

/// A later version of casty may send codes that this version lacks. They become `no_reply`.
[[nodiscard]] inline errc error_from_peer(std::uint8_t number) noexcept {
  // The compiler checks that `to_string` names each code. All other numbers have the name of 0.
  const auto code = static_cast<errc>(number);
  return to_string(code) == to_string(errc{}) ? errc::no_reply : code;
}

}  // namespace casty::remote
