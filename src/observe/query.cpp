#include "observe/query.hpp"

#include <algorithm>
#include <charconv>

namespace casty::observe {

namespace {

// Removes the text up to the separator, and the separator.
std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(taken.size() + 1, text.size()));
  return taken;
}

}  // namespace

query::query(std::string_view target) : path_(take_until(target, '?')) {
  std::string parameters(target);
  std::ranges::replace(parameters, '+', ' ');
  for (std::string_view rest = parameters; !rest.empty();) {
    std::string_view parameter = take_until(rest, '&');
    const std::string name = percent_decoded(take_until(parameter, '='));
    values_[name] = percent_decoded(parameter);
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
  std::string encoded;
  for (const char each : text) {
    const auto byte = static_cast<unsigned char>(each);
    if (byte > ' ' && byte <= '~' &&
        std::string_view("%&+#").find(each) == std::string_view::npos) {
      encoded += each;
    } else {
      encoded += {'%', "0123456789ABCDEF"[byte >> 4U], "0123456789ABCDEF"[byte & 15U]};
    }
  }
  return encoded;
}

}  // namespace casty::observe
