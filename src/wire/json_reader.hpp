/// @file
/// Turns JSON into casty's bytes, in one pass. The form limits the depth, because it has no cycles.
#pragma once

#include <string>
#include <string_view>

#include "wire/form_tree.hpp"

namespace casty::wire {

/// Numbers for an enum that has names. casty cannot tell whether one above 127 has an enumerator.
enum class unnamed_values : bool { refused, accepted };

/// @throws  `json_error`.
[[nodiscard]] std::string read_json(const form& type, std::string_view json, unnamed_values rule);

}  // namespace casty::wire
