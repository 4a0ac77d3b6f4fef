#include "persistence/sqlite/chunk_cache.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

#include <doctest/doctest.h>

namespace {

struct cache_of_100_chunks {
  // Reads the first chunks of a stream, each of which covers 10 indexes.
  unsigned misses(std::int64_t stream, std::uint64_t chunks) {
    unsigned count = 0;
    for (std::uint64_t previous = 0; previous < 10 * chunks; previous += 10) {
      if (cache.find(stream, previous + 1) == nullptr) {
        cache.add(stream, {previous, previous + 10, {}, std::vector<std::byte>(1840)});
        ++count;
      }
    }
    return count;
  }

  casty::sqlite::chunk_cache cache{200'000};
};

TEST_CASE_FIXTURE(cache_of_100_chunks, "persistence/sqlite/chunk_cache: a removal is exact") {
  REQUIRE(misses(2, 5) + misses(1, 5) == 10);

  cache.remove(1, 20, 30);
  cache.remove(1, 50, UINT64_MAX);

  for (std::uint64_t index = 1; index <= 60; ++index) {
    CHECK((cache.find(1, index) != nullptr) == (index <= 10 || (index > 30 && index <= 40)));
  }
  CHECK(misses(2, 5) == 0);
}

TEST_CASE_FIXTURE(
    cache_of_100_chunks,
    "persistence/sqlite/chunk_cache: most of a shard stays if it does not quite fit") {
  REQUIRE(misses(1, 120) == 120);

  unsigned count = 0;
  for (unsigned entity = 0; entity < 50; ++entity) {
    count += misses(1, 120);
  }

  CHECK(count >= 50 * 20);
  CHECK(count <= 50 * 30);
}

TEST_CASE_FIXTURE(cache_of_100_chunks,
                  "persistence/sqlite/chunk_cache: a shard replaces the earlier ones") {
  for (const std::int64_t stream : {3, 4, 1, 5, 2}) {
    unsigned count = 0;
    for (unsigned entity = 0; entity < 50; ++entity) {
      count += misses(stream, 80);
    }

    CHECK(count <= 2 * 80);
  }
}

}  // namespace
