#include "wire/json_words.hpp"

#include <algorithm>

#include "wire/caller_field.hpp"
#include "wire/json_lexer.hpp"

namespace casty::wire {

std::string step_of_pointer(std::string_view name) {
  constexpr std::size_t shown_bytes_max = 200;
  std::string step = "/";
  for (const char each : name.substr(0, shown_bytes_max)) {
    step += each == '~' ? "~0" : each == '/' ? "~1" : std::string(1, each);
  }
  return step;
}

// A `reply_to` is no field of the JSON.
std::string one_of(const form& type, bool omits_callers) {
  const auto is_in_json = [omits_callers](const form& part) {
    return part.kind != form_kind::reply && !(omits_callers && is_caller(part));
  };
  std::string text;
  for (std::size_t at = 0; at < type.words.size(); ++at) {
    if (!type.words[at].empty() && (type.parts.empty() || is_in_json(*type.parts[at]))) {
      text += (text.empty() ? "one of: " : ", ") + std::string(type.words[at]);
    }
  }
  return text.empty() ? "no name" : text;
}

std::size_t position_of(const form& type, std::string_view word, bool omits_callers) {
  const auto at =
      static_cast<std::size_t>(std::ranges::find(type.words, word) - type.words.begin());
  if (!has_name(type, at, word)) {
    throw json_mistake{"the name is unknown; expected " + one_of(type, omits_callers)};
  }
  return at;
}

}  // namespace casty::wire
