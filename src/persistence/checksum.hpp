/// @file
/// A checksum for stored rows and snapshots: it detects damage, but not intent.
#pragma once

#include <cstddef>
#include <cstdint>

#include "casty/wire/bytes.hpp"

namespace casty::detail {

/// Each step maps different words to different sums, so damage within one word is always detected.
[[nodiscard]] inline std::uint64_t checksum(byte_view bytes, std::uint64_t seed = 0) noexcept {
  std::uint64_t sum = seed ^ (bytes.size() * 0x9E3779B97F4A7C15U);
  const auto add = [&](std::uint64_t word) {
    sum = (sum ^ word) * 0xBF58476D1CE4E5B9U;
    sum ^= sum >> 32;
  };
  wire::byte_reader words(bytes);
  while (words.left() >= sizeof(std::uint64_t)) {
    add(words.read_number<std::uint64_t>());
  }
  if (const byte_view rest = bytes.last(words.left()); !rest.empty()) {
    std::uint64_t word = 0;
    for (std::size_t at = 0; at < rest.size(); ++at) {
      word |= static_cast<std::uint64_t>(rest[at]) << (8 * at);
    }
    add(word);
  }
  return sum;
}

}  // namespace casty::detail
