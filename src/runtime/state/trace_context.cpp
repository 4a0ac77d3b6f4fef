#include "runtime/state/trace_context.hpp"

#include <cstddef>

namespace casty::detail {

std::string span_id_text(std::uint64_t number) {
  std::string text(16, '0');
  for (std::size_t at = text.size(); at > 0; number >>= 4U) {
    text[--at] = "0123456789abcdef"[number & 15U];
  }
  return text;
}

std::string trace_context::trace_id() const { return span_id_text(high) + span_id_text(low); }

}  // namespace casty::detail
