#include "observe/json_text.hpp"

#include <array>
#include <charconv>
#include <cmath>
#include <functional>

#include "runtime/services/printable_text.hpp"

namespace casty::observe {

// Printable text needs no escapes in JSON, except for quotes and backslashes.
std::string json_string(std::string_view text) {
  std::string printable;
  detail::append_printable(printable, text);
  std::string result = "\"";
  for (const char each : printable) {
    if (each == '"' || each == '\\') {
      result += '\\';
    }
    result += each;
  }
  return result + '"';
}

std::string json_number(double number) {
  if (!std::isfinite(number)) {
    return "null";
  }
  std::array<char, 32> digits = {};
  const int precision = number == std::floor(number) ? 17 : 6;
  return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number,
                                       std::chars_format::general, precision)
                             .ptr};
}

std::string json_array(const std::vector<std::string>& values) {
  return json_array(values, std::identity());
}

std::string json_strings(const std::vector<std::string>& texts) {
  return json_array(texts, json_string);
}

std::string json_object(std::initializer_list<std::pair<std::string_view, std::string>> members) {
  std::string result = "{";
  for (const auto& [name, value] : members) {
    result += (result.size() == 1 ? "" : ",") + json_string(name) + ':' + value;
  }
  return result + '}';
}

}  // namespace casty::observe
