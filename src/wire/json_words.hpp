/// @file
/// The names of fields, alternatives and enumerators, as a reader of JSON finds and reports them.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "wire/form_tree.hpp"

namespace casty::wire {

/// For `json_mistake::pointer`.
[[nodiscard]] std::string step_of_pointer(std::string_view name);
/// Lists the names that the JSON may have.
[[nodiscard]] std::string one_of(const form& type, bool omits_callers = false);

[[nodiscard]] inline bool has_name(const form& type, std::size_t position,
                                   std::string_view word) noexcept {
  return position < type.words.size() && type.words[position] == word && !word.empty() &&
         (type.parts.empty() || type.parts[position]->kind != form_kind::reply);
}

/// @throws  `json_mistake` if the name is unknown.
[[nodiscard]] std::size_t position_of(const form& type, std::string_view word,
                                      bool omits_callers = false);

}  // namespace casty::wire
