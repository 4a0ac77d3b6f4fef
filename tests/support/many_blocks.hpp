/// @file
/// Allocates hundreds of thousands of blocks, and frees them in a scattered order, like actors that
/// stop.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "casty/core/detail/block.hpp"

namespace support {

inline constexpr std::uint32_t block_bytes = 8 * casty::detail::block_unit;
inline constexpr std::size_t stride = 7919;  // must not be a factor of the number of blocks

inline std::vector<void*> take_blocks(std::size_t count, std::uint32_t bytes = block_bytes) {
  std::vector<void*> blocks(count);
  for (void*& each : blocks) {
    each = casty::detail::allocate_block(bytes);
  }
  return blocks;
}

// Frees the blocks in an order that differs much from their order in memory.
inline void give_back(const std::vector<void*>& blocks, std::uint32_t bytes = block_bytes) {
  for (std::size_t each = 0; each < blocks.size(); ++each) {
    if (void* block = blocks[each * stride % blocks.size()]) {
      casty::detail::free_block(block, bytes);
    }
  }
}

// Keeps one block per slab, so that no slab can be freed.
inline std::vector<void*> keep_one_a_slab(std::vector<void*>& blocks) {
  constexpr std::size_t slab_bytes = 64 * 1024;
  std::vector<void*> kept_blocks;
  std::vector<void**> by_place;
  for (void*& each : blocks) {
    by_place.push_back(&each);
  }
  std::sort(by_place.begin(), by_place.end(),
            [](void** left, void** right) { return std::less<>{}(*left, *right); });
  std::size_t last = 0;
  for (void** each : by_place) {
    const std::size_t slab = reinterpret_cast<std::size_t>(*each) / slab_bytes;
    if (std::exchange(last, slab) != slab) {
      kept_blocks.push_back(std::exchange(*each, nullptr));
    }
  }
  return kept_blocks;
}

}  // namespace support
