/// @file
/// Recognizes a `casty::caller` among the fields of a request.
#pragma once

#include <string_view>

#include "wire/form_tree.hpp"

namespace casty::wire {

/// Its name in `casty::schema`.
inline constexpr std::string_view caller_schema_name = "casty.caller";

/// Also true for a value type that is stored as a `casty::caller`.
[[nodiscard]] inline bool is_caller(const form& type) noexcept {
  return type.kind == form_kind::structure && type.node->name == caller_schema_name;
}

}  // namespace casty::wire
