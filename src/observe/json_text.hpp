/// @file
/// Writes values as JSON.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace casty::observe {

/// A string. Control characters and bytes that are not UTF-8 become visible escapes.
[[nodiscard]] std::string json_string(std::string_view text);
[[nodiscard]] inline std::string json_bool(bool value) { return value ? "true" : "false"; }
/// With six significant digits, or all digits of a whole number. `null` if it is not finite.
[[nodiscard]] std::string json_number(double number);
/// @param values  In JSON.
[[nodiscard]] std::string json_array(const std::vector<std::string>& values);
/// @param to_json  (element) -> its value in JSON. Called in the order of the elements.
template <class Range, class ToJson>
[[nodiscard]] std::string json_array(const Range& elements, const ToJson& to_json) {
  std::string result = "[";
  for (const auto& each : elements) {
    result += (result.size() == 1 ? "" : ",") + to_json(each);
  }
  return result + ']';
}
[[nodiscard]] std::string json_strings(const std::vector<std::string>& texts);
/// @param members  Names, and values in JSON.
[[nodiscard]] std::string json_object(
    std::initializer_list<std::pair<std::string_view, std::string>> members);

}  // namespace casty::observe
