#include "runtime/memory/aligned_mmap.hpp"

#include <sys/mman.h>

#include <algorithm>
#include <cstddef>
#include <utility>

#include <doctest/doctest.h>

namespace {

using byte_range = std::pair<std::size_t, std::size_t>;

// Returns the bytes of four pages that are released; an empty range at their end if none are.
byte_range released_of(byte_range range, std::size_t page_bytes) {
  const std::size_t bytes = 4 * page_bytes;
  unsigned char* const begin = casty::detail::map_aligned(bytes, page_bytes);
  std::fill_n(begin, bytes, 1);
  casty::detail::release_pages(begin + range.first, range.second - range.first, page_bytes);
  unsigned char* const first = std::find(begin, begin + bytes, 0);
  const byte_range released(first - begin, std::find(first, begin + bytes, 1) - begin);
  ::munmap(begin, bytes);
  return released;
}

TEST_CASE("runtime/memory/aligned_mmap: only whole pages are released, whatever their size") {
  for (const std::size_t factor : {1U, 4U, 16U}) {
    const std::size_t page = factor * casty::os::page_bytes();
    CAPTURE(page);

    CHECK(released_of({page, 2 * page}, page) == byte_range(page, 2 * page));
    CHECK(released_of({600, 4 * page}, page) == byte_range(page, 4 * page));
    CHECK(released_of({0, 2 * page + 600}, page) == byte_range(0, 2 * page));
    CHECK(released_of({600, page + 600}, page) == byte_range(4 * page, 4 * page));
  }
}

}  // namespace
