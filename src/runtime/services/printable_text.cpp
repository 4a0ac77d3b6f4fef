#include "runtime/services/printable_text.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include <spdlog/fmt/fmt.h>

namespace casty::detail {

namespace {

// `length` 0: the byte does not begin a character of UTF-8.
struct character {
  std::uint32_t code = 0;
  std::size_t length = 0;
};

character first_of(std::string_view text) noexcept {
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(text[at]); };
  const unsigned first = byte(0);
  if (first < 0x80) {
    return {first, 1};
  }
  const std::size_t length = first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : 2;
  if (first < 0xC2 || first > 0xF4 || text.size() < length) {
    return {};
  }
  std::uint32_t code = first & (0x7FU >> length);
  for (std::size_t at = 1; at < length; ++at) {
    if ((byte(at) & 0xC0U) != 0x80) {
      return {};
    }
    code = code << 6U | (byte(at) & 0x3FU);
  }
  constexpr std::uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
  const bool is_surrogate = code >= 0xD800 && code <= 0xDFFF;
  return code < least[length] || is_surrogate || code > 0x10FFFF ? character{}
                                                                 : character{code, length};
}

// Control characters (C0, C1), line separators, and what changes the direction of text: see
// Boucher and Anderson 2021, "Trojan Source".
bool is_control(std::uint32_t code) noexcept {
  return code < 0x20 || (code >= 0x7F && code <= 0x9F) || code == 0x61C || code == 0x200E ||
         code == 0x200F || (code >= 0x2028 && code <= 0x202E) || (code >= 0x2066 && code <= 0x2069);
}

}  // namespace

bool is_printable(std::string_view text) noexcept {
  while (!text.empty()) {
    const character next = first_of(text);
    if (next.length == 0 || is_control(next.code)) {
      return false;
    }
    text.remove_prefix(next.length);
  }
  return true;
}

void append_printable(std::string& line, std::string_view text, std::string_view quoted) {
  while (!text.empty()) {
    const character next = first_of(text);
    const std::size_t length = next.length == 0 ? 1 : next.length;
    if (next.length == 0) {
      line += fmt::format("\\x{:02X}", static_cast<unsigned char>(text.front()));
    } else if (next.code == '\n') {
      line += "\\n";
    } else if (is_control(next.code)) {
      line += next.code < 0x80 ? fmt::format("\\x{:02X}", next.code)
                               : fmt::format("\\u{:04X}", next.code);
    } else {
      if (quoted.find(text.front()) != std::string_view::npos) {
        line += '\\';
      }
      line += text.substr(0, length);
    }
    text.remove_prefix(length);
  }
}

std::string quoted_name(std::string_view name) {
  constexpr std::size_t bytes_max = 64;
  std::string shown = "'";
  append_printable(shown, name.substr(0, bytes_max));
  return shown + (name.size() > bytes_max ? "...'" : "'");
}

std::string shown_reason(std::string_view reason) {
  constexpr std::size_t bytes_max = 350;  // an error also names the request
  std::size_t end = std::min({bytes_max, reason.find("password="), reason.find("password =")});
  if (const std::size_t scheme = reason.find("://"); reason.find('@', scheme) < reason.size()) {
    end = std::min(end, scheme);
  }
  std::string shown;
  append_printable(shown, reason.substr(0, end));
  return end < reason.size() ? shown + "..." : shown;
}

}  // namespace casty::detail
