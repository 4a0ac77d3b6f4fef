// The checks of `membership_world` find the bugs of support/membership_planted_bugs.py.
#include <cstdint>
#include <exception>
#include <span>
#include <string>

#include <doctest/doctest.h>

#include "support/failed_checks.hpp"
#include "support/membership_faults.hpp"

namespace casty::cluster {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::cluster

namespace {

// The first promise that a seed breaks; empty if there is none.
std::string find_broken_promise(std::uint64_t seeds) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    try {
      support::with_checks([&] {
        support::membership_world world(seed, support::options_of(seed));
        support::run_with_faults(world, seed);
      });
    } catch (const std::exception& broken) {
      return broken.what();
    }
  }
  return {};
}

TEST_CASE("cluster/membership: each planted bug breaks a promise within 200 seeds") {
  REQUIRE(find_broken_promise(10) == "");  // without a bug
  for (const std::string name : casty::cluster::planted_bugs) {
    CAPTURE(name);
    ++casty::cluster::planted_bug;
    CHECK(find_broken_promise(200) != "");
  }
}

}  // namespace
