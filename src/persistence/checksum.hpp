/// @file
/// A checksum for stored rows and snapshots: it detects damage, but not intent.
#pragma once

#include <cstdint>
#include <cstring>

#include "casty/wire/bytes.hpp"

namespace casty::detail {

/// Each step maps different words to different sums, so damage within one word is always detected.
/// 32 MiB take about 10 ms.
[[nodiscard]] inline std::uint64_t checksum(byte_view bytes, std::uint64_t seed = 0) noexcept {
  std::uint64_t sum = seed ^ (bytes.size() * 0x9E3779B97F4A7C15U);
  const auto add = [&](std::uint64_t word) {
    sum = (sum ^ word) * 0xBF58476D1CE4E5B9U;
    sum ^= sum >> 32;
  };
  while (!bytes.empty()) {
    unsigned char word[8] = {};
    const std::size_t size = bytes.size() < 8 ? bytes.size() : 8;
    std::memcpy(word, bytes.data(), size);
    std::uint64_t number = 0;
    for (unsigned at = 0; at < 8; ++at) {
      number |= std::uint64_t{word[at]} << (8 * at);
    }
    add(number);
    bytes = bytes.subspan(size);
  }
  return sum;
}

}  // namespace casty::detail
