#include "runtime/state/trace_context.hpp"

#include <charconv>
#include <cstddef>

#include "core/hex_text.hpp"

namespace casty::detail {

std::string trace_context::trace_id() const { return hex_of_number(high) + hex_of_number(low); }

std::string trace_context::text() const {
  return "00-" + trace_id() + '-' + hex_of_number(span) + '-' + hex_of_number(flags).substr(14);
}

// "00-TRACE-PARENT-FLAGS". Later versions may add further fields.
// @source  W3C 2021, "Trace Context", section 3.2.
trace_context parse_trace(std::string_view text) noexcept {
  constexpr std::size_t size = 55;
  if (text.size() < size || text.starts_with("ff") ||
      (text.size() > size && (text.starts_with("00") || text[size] != '-'))) {
    return {};
  }
  for (std::size_t at = 0; at < size; ++at) {
    const std::string_view valid = at == 2 || at == 35 || at == 52 ? "-" : "0123456789abcdef";
    if (valid.find(text[at]) == std::string_view::npos) {
      return {};
    }
  }
  const auto number = [text](std::size_t first, std::size_t digits) {
    std::uint64_t value = 0;
    std::from_chars(text.data() + first, text.data() + first + digits, value, 16);
    return value;
  };
  return {.high = number(3, 16),
          .low = number(19, 16),
          .span = number(36, 16),
          .flags = static_cast<std::uint8_t>(number(53, 2))};
}

}  // namespace casty::detail
