/// @file
/// Reads the characters of UTF-8.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include <boost/locale/utf.hpp>

namespace casty::detail {

// `length` 0: the byte does not begin a character of UTF-8.
struct character {
  std::uint32_t code = 0;
  std::size_t length = 0;
};

[[nodiscard]] inline character first_character(std::string_view text) noexcept {
  namespace utf = boost::locale::utf;
  const char* end = text.data();
  const utf::code_point code = utf::utf_traits<char>::decode(end, text.data() + text.size());
  return code == utf::illegal || code == utf::incomplete
             ? character{}
             : character{code, static_cast<std::size_t>(end - text.data())};
}

// Control characters (C0, C1), line separators, and what changes the direction of text: see
// Boucher and Anderson 2021, "Trojan Source".
[[nodiscard]] inline bool is_control(std::uint32_t code) noexcept {
  return code < 0x20 || (code >= 0x7F && code <= 0x9F) || code == 0x61C || code == 0x200E ||
         code == 0x200F || (code >= 0x2028 && code <= 0x202E) || (code >= 0x2066 && code <= 0x2069);
}

[[nodiscard]] inline bool is_utf8(std::string_view text) noexcept {
  while (!text.empty()) {
    const std::size_t length = first_character(text).length;
    if (length == 0) {
      return false;
    }
    text.remove_prefix(length);
  }
  return true;
}

}  // namespace casty::detail
