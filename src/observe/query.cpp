#include "observe/query.hpp"

#include <algorithm>
#include <charconv>

#include "core/hex_text.hpp"

namespace casty::observe {

namespace {

// Removes the text up to the separator, and the separator.
std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(taken.size() + 1, text.size()));
  return taken;
}

}  // namespace

std::vector<std::pair<std::string, std::string>> split_query(std::string_view text) {
  std::string with_spaces(text);
  std::ranges::replace(with_spaces, '+', ' ');
  std::vector<std::pair<std::string, std::string>> parameters;
  for (std::string_view rest = with_spaces; !rest.empty();) {
    if (std::string_view parameter = take_until(rest, '&'); !parameter.empty()) {
      const std::string_view name = take_until(parameter, '=');
      parameters.emplace_back(name, parameter);
    }
  }
  return parameters;
}

query::query(std::string_view target) : path_(take_until(target, '?')) {
  for (const auto& [name, value] : split_query(target)) {
    values_[percent_decoded(name)] = percent_decoded(value);
  }
}

std::string query::text(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? "" : found->second;
}

std::uint64_t query::number(const std::string& name, std::uint64_t missing) const {
  if (!has(name)) {
    return missing;
  }
  const std::string digits = text(name);
  std::uint64_t value = 0;
  const auto parsed = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (parsed.ec != std::errc() || parsed.ptr != digits.data() + digits.size()) {
    throw query_failure{400, name + " is '" + digits + "', which is not a whole number"};
  }
  return value;
}

std::string percent_decoded(std::string_view text) {
  std::string decoded;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '%') {
      decoded += text[at];
      continue;
    }
    unsigned char byte = 0;
    const char* const digits = text.data() + at + 1;
    if (at + 2 >= text.size() || std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2) {
      throw query_failure{400, "a % in the request is not followed by two hexadecimal digits"};
    }
    decoded += static_cast<char>(byte);
    at += 2;
  }
  return decoded;
}

std::string percent_encoded(std::string_view text) {
  return detail::percent_encoded(text, [](char each) {
    return each > ' ' && each <= '~' &&
           std::string_view("%&+#").find(each) == std::string_view::npos;
  });
}

}  // namespace casty::observe
