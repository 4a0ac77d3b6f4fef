#include "config/foreign_syntax.hpp"

#include <algorithm>
#include <cstddef>

namespace casty::detail {

namespace {

bool has_brackets(std::string_view value, std::string_view opening, std::string_view closing) {
  return value.find(closing, value.find(opening)) != std::string_view::npos;
}

// Only capitals count, because a random password may begin with a dollar sign.
bool is_variable_word(std::string_view word) {
  if (word.size() > 2 && word.starts_with('%') && word.ends_with('%')) {
    word.remove_suffix(1);
  } else if (word.size() < 2 || !word.starts_with('$')) {
    return false;
  }
  return word[1] > '9' && word.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789", 1) ==
                              std::string_view::npos;
}

}  // namespace

bool has_variable(std::string_view value) {
  for (std::size_t from = 0; from < value.size();) {
    const std::size_t end = std::min(value.find_first_of(" =/\\:@.-'", from), value.size());
    if (is_variable_word(value.substr(from, end - from))) {
      return true;
    }
    from = end + 1;
  }
  return has_brackets(value, "${", "}") || has_brackets(value, "$(", ")") ||
         has_brackets(value, "{{", "}}");
}

std::string expression_for_wildcards(std::string_view name) {
  const auto contains = [name](std::string_view part) {
    return name.find(part) != std::string_view::npos;
  };
  // `workers?` is a plausible expression, but `worker-?` is not.
  const bool has_wildcard = contains("*") || contains("??") || name.starts_with('?') ||
                            name.ends_with("-?") || name.ends_with("_?");
  if (!has_wildcard || contains(".*") || contains(".?") ||
      name.find_first_of("\\[](){}+^$") != std::string_view::npos) {
    return {};
  }
  std::string expression;
  for (const char letter : name) {
    if (letter != '*') {
      expression += letter == '?' ? '.' : letter;
    } else if (!expression.ends_with('*')) {
      expression += ".*";
    }
  }
  return expression;
}

}  // namespace casty::detail
