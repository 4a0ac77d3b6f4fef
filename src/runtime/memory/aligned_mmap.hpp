/// @file
/// Maps memory from the operating system that is aligned to more than a page, and releases it.
#pragma once

#include <cstddef>
#include <new>

#include "os/pages.hpp"

namespace casty::detail {

// `alignment` is a power of two and a multiple of the page size. A page takes memory once it is
// used.
[[nodiscard]] inline unsigned char* map_aligned(std::size_t bytes, std::size_t alignment) {
  // The mapping is larger than needed. Both ends are cut off.
  void* mapped = os::map_pages(bytes + alignment);
  if (mapped == nullptr) {
    throw std::bad_alloc();
  }
  auto* begin = static_cast<unsigned char*>(mapped);
  const std::size_t padding = -reinterpret_cast<std::size_t>(begin) % alignment;
  if (padding != 0) {
    os::unmap_pages(begin, padding);
  }
  if (alignment - padding != 0) {
    os::unmap_pages(begin + padding + bytes, alignment - padding);
  }
  return begin + padding;
}

// Releases the memory of the pages that lie completely within the range. They then contain zeros.
// The system refuses a range that begins within a page, and extends a range that ends within one.
inline void release_pages(void* begin, std::size_t bytes,
                          std::size_t page_bytes = os::page_bytes()) noexcept {
  const std::size_t padding = -reinterpret_cast<std::size_t>(begin) % page_bytes;
  if (bytes >= padding + page_bytes) {
    os::discard_pages(static_cast<unsigned char*>(begin) + padding,
                      (bytes - padding) / page_bytes * page_bytes);
  }
}

}  // namespace casty::detail
