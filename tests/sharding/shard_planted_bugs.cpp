// The checks of `shard_world` find the bugs of support/shard_planted_bugs.py.
#include <cstdint>
#include <exception>
#include <span>
#include <string>

#include <doctest/doctest.h>

#include "support/shard_faults.hpp"

namespace casty::sharding {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::sharding

namespace {

// The first promise that a seed breaks; empty if there is none.
std::string find_broken_promise(std::uint64_t seeds) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    try {
      support::shard_world world(seed, {.has_skewed_clocks = true}, support::habits_of(seed));
      support::run_with_faults(world, seed);
    } catch (const std::exception& broken) {
      return broken.what();
    }
  }
  return {};
}

TEST_CASE("sharding/shard: each planted bug breaks a promise within 500 seeds") {
  REQUIRE(find_broken_promise(10) == "");  // without a bug
  for (const std::string name : casty::sharding::planted_bugs) {
    CAPTURE(name);
    ++casty::sharding::planted_bug;
    CHECK(find_broken_promise(500) != "");
  }
}

}  // namespace
