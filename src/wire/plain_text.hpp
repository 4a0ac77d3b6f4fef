/// @file
/// Finds the text that a string of JSON holds as it is, so that it can be copied at once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "core/utf8.hpp"

namespace casty::wire {

[[nodiscard]] constexpr bool is_plain_ascii(char letter) noexcept {
  return letter >= ' ' && letter <= '~' && letter != '"' && letter != '\\';
}

/// `is_plain_ascii` for eight bytes.
///
/// @source  Warren, "Hacker's Delight", section 6-1.
[[nodiscard]] inline bool are_plain_ascii(const char* letters) noexcept {
  constexpr std::uint64_t ones = 0x0101'0101'0101'0101;
  const auto below = [](std::uint64_t bytes, char limit) {
    return (bytes - (ones * static_cast<std::uint8_t>(limit))) & ~bytes;
  };
  std::uint64_t word = 0;
  std::memcpy(&word, letters, sizeof(word));
  const std::uint64_t marks = word | (word + ones) | below(word, ' ') |
                              below(word ^ (ones * '"'), 1) | below(word ^ (ones * '\\'), 1);
  return (marks & (ones * 0x80)) == 0;
}

/// Counts the leading bytes that are UTF-8 without quotes, backslashes and control characters.
[[nodiscard, gnu::always_inline]] inline std::size_t length_of_plain_text(
    std::string_view text) noexcept {
  std::size_t length = 0;
  for (;;) {
    while (length + 8 <= text.size() && are_plain_ascii(&text[length])) {
      length += 8;
    }
    while (length < text.size() && is_plain_ascii(text[length])) {
      ++length;
    }
    do {
      if (length == text.size() || static_cast<unsigned char>(text[length]) < 0x80) {
        return length;
      }
      const auto next = casty::detail::first_character(text.substr(length));
      if (next.length == 0 || casty::detail::is_control(next.code)) {
        return length;
      }
      length += next.length;
    } while (length < text.size() && !is_plain_ascii(text[length]));
  }
}

}  // namespace casty::wire
