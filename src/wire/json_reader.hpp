/// @file
/// Turns JSON into casty's bytes, in one pass. The form limits the depth, because it has no cycles.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "wire/form_tree.hpp"

namespace casty::wire {

/// Numbers for an enum that has names. casty cannot tell whether one above 127 has an enumerator.
enum class unnamed_values : bool { refused, accepted };

/// The rule for the fields that an object lacks.
enum class omitted_fields : bool {
  empty,  ///< Only an optional may be missing, and is then empty.
  /// An optional and a field after the `reply_to` may be missing, and get their default member
  /// initializers. Decode the bytes with `missing_fields::marked`.
  initialized,
};

/// True if the rule gives the field at `position` of a struct its default member initializer.
[[nodiscard]] bool gets_initializer(const form& type, std::size_t position, omitted_fields rule);
/// True if JSON may lack the field at `position` of a struct.
[[nodiscard]] bool may_be_omitted(const form& type, std::size_t position, omitted_fields rule);

/// @throws  `json_error`.
[[nodiscard]] std::string read_json(const form& type, std::string_view json, unnamed_values rule,
                                    omitted_fields omitted = omitted_fields::empty);

}  // namespace casty::wire
