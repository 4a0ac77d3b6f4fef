#include "config/toml_depth.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "casty/config/load.hpp"

namespace casty::detail {

namespace {

// For the parts of a key, and for open brackets. The keys of casty have up to four parts.
constexpr std::size_t toml_depth_max = 16;

// The offset of the last quote of the string at `begin`. A string of several lines may end with two
// quotes of its own.
std::size_t end_of_toml_string(std::string_view text, std::size_t begin) noexcept {
  const char quote = text[begin];
  const std::string_view triple = quote == '"' ? R"(""")" : "'''";
  const std::size_t quotes = text.substr(begin).starts_with(triple) ? 3 : 1;
  std::size_t at = begin + quotes;
  while (at < text.size() && !text.substr(at).starts_with(triple.substr(0, quotes))) {
    at += text[at] == '\\' && quote == '"' ? 2U : 1U;
  }
  return quotes == 1 ? at : std::min(text.find_first_not_of(quote, at), text.size()) - 1;
}

// The offset of the first byte beyond the limit.
std::optional<std::size_t> find_excess_depth(std::string_view text) noexcept {
  std::size_t parts = 1;
  std::size_t brackets = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char letter = text[at];
    if (letter == '"' || letter == '\'') {
      at = end_of_toml_string(text, at);
    } else if (letter == '#') {
      at = std::min(text.find('\n', at), text.size()) - 1;
    } else if (letter == '.') {
      ++parts;
    } else if (letter == '=' || letter == ',' || letter == '\n') {
      parts = 1;
    } else if (letter == '[' || letter == '{') {
      ++brackets;
    } else if ((letter == ']' || letter == '}') && brackets != 0) {
      --brackets;
    }
    if (parts > toml_depth_max || brackets > toml_depth_max) {
      return at;
    }
  }
  return std::nullopt;
}

}  // namespace

void check_depth(std::string_view text, std::string_view file) {
  if (const std::optional<std::size_t> offset = find_excess_depth(text)) {
    const std::string_view earlier = text.substr(0, *offset);
    const auto begins_letter = [](unsigned char byte) { return (byte & 0xC0U) != 0x80U; };
    const auto column =
        std::ranges::count_if(earlier.substr(earlier.rfind('\n') + 1), begins_letter);
    throw config_error(file, static_cast<std::uint32_t>(std::ranges::count(earlier, '\n') + 1),
                       static_cast<std::uint32_t>(column + 1),
                       "a key has more than 16 parts, or a value more than 16 open brackets");
  }
}

}  // namespace casty::detail
