/// @file
/// Spreads the bits of a number, for hashes and random numbers.
#pragma once

#include <cstdint>

namespace casty::detail {

/// The finalizer of Steele, Lea & Flood 2014, "Fast splittable pseudorandom number generators".
/// Nodes of different releases must get the same results.
[[nodiscard]] constexpr std::uint64_t mix_bits(std::uint64_t bits) noexcept {
  bits = (bits ^ (bits >> 30U)) * 0xBF58476D1CE4E5B9U;
  bits = (bits ^ (bits >> 27U)) * 0x94D049BB133111EBU;
  return bits ^ (bits >> 31U);
}

}  // namespace casty::detail
