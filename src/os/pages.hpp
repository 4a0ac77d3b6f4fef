/// @file
/// Pages of memory. Addresses are multiples of the page size.
#pragma once

#include <cstddef>
#include <cstdint>

namespace casty::os {

[[nodiscard]] std::size_t page_bytes() noexcept;
/// Of the machine; INT64_MAX if that is unknown.
[[nodiscard]] std::int64_t physical_memory_bytes() noexcept;

/// Returns pages with zeros, or null. A page takes memory once it is used.
[[nodiscard]] void* map_pages(std::size_t bytes) noexcept;
void unmap_pages(void* begin, std::size_t bytes) noexcept;
/// Gives the memory of mapped pages back. They stay usable, and then contain zeros.
void discard_pages(void* begin, std::size_t bytes) noexcept;

}  // namespace casty::os
