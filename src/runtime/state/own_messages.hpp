/// @file
/// Tells casty's internal messages from the messages of the program.
#pragma once

#include <string_view>

namespace casty::detail {

/// True for a request that casty sends by itself, and repeats if it fails.
[[nodiscard]] constexpr bool is_own_request(std::string_view name) noexcept {
  return name == "data_request" || name == "part_request" || name == "get_entities" ||
         name == "edit_entities";
}

/// True if only types of the namespace `casty` have had this value of the label `message`.
[[nodiscard]] bool is_own_label(std::string_view name) noexcept;

}  // namespace casty::detail
