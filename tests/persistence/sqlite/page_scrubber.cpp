#include "persistence/sqlite/page_scrubber.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

#include <doctest/doctest.h>

namespace {

std::size_t unallocated_bytes(std::vector<unsigned char> page, std::uint64_t pages_max = 1000) {
  page.resize(4096);
  return casty::sqlite::unallocated_region(page, pages_max).size();
}

TEST_CASE("persistence/sqlite/page_scrubber: the region is between the pointers and the cells") {
  CHECK(unallocated_bytes({13, 0, 0, 0, 3, 1, 0}) == 256 - 8 - 6);
  CHECK(unallocated_bytes({10, 0, 0, 0, 0, 16, 0}) == 4096 - 8);
  CHECK(unallocated_bytes({2, 0, 0, 0, 1, 1, 0}) == 256 - 12 - 2);
}

TEST_CASE("persistence/sqlite/page_scrubber: a page that only resembles a tree has no region") {
  CHECK(unallocated_bytes({2, 0, 0, 0, 0, 2, 0}) == 0);  // pointer maps
  CHECK(unallocated_bytes({5, 0, 0, 0, 3, 5, 0}) == 0);
  CHECK(unallocated_bytes({13, 0, 0, 0, 3, 1, 0}, 0x0D00'0000) == 0);  // an overflow page
  CHECK(unallocated_bytes({13, 0, 0, 9, 0, 1, 0}) == 0);               // damaged headers
  CHECK(unallocated_bytes({13, 0, 0, 0, 3, 17, 0}) == 0);
}

}  // namespace
