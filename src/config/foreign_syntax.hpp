/// @file
/// Detects the syntax of shells and templates in a configuration file: variables and wildcards.
#pragma once

#include <string>
#include <string_view>

namespace casty::detail {

/// True if a value contains `${NAME}`, `$(NAME)` or `{{ name }}`, or has `$NAME` or `%NAME%` as a
/// word.
[[nodiscard]] bool has_variable(std::string_view value);

/// The regular expression for a name with wildcards: `sensor-.*` for `sensor-*`. Empty if the name
/// does not have wildcards, or has other syntax of regular expressions.
[[nodiscard]] std::string expression_for_wildcards(std::string_view name);

}  // namespace casty::detail
