/// @file
/// Recognizes a call that an operator has dropped, in the listing of a node of release 0.6.
#pragma once

#include <string_view>

namespace tool::compat {

[[nodiscard]] inline bool is_reason_of_drop(std::string_view reason) noexcept {
  return reason == "dropped by an operator";
}

}  // namespace tool::compat
