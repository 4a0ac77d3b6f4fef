#include "runtime/services/printable_text.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include <spdlog/fmt/fmt.h>

#include "core/utf8.hpp"

namespace casty::detail {

bool is_printable(std::string_view text) noexcept {
  while (!text.empty()) {
    const character next = first_character(text);
    if (next.length == 0 || is_control(next.code)) {
      return false;
    }
    text.remove_prefix(next.length);
  }
  return true;
}

void append_printable(std::string& line, std::string_view text, std::string_view quoted) {
  while (!text.empty()) {
    const character next = first_character(text);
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
