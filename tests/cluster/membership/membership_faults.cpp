// Random faults over `membership_world`.
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "support/membership_faults.hpp"
#include "support/seed_range.hpp"

namespace {

TEST_CASE("cluster/membership: keeps its promises under random faults, and recovers") {
  const support::seed_range seeds = support::chosen_seeds();
  support::membership_checks::sightings seen;
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    CAPTURE(seed);
    support::membership_world world(seed, support::options_of(seed));
    support::run_with_faults(world, seed);
    for (const auto& [state, count] : world.checks().seen()) {
      seen[state] += count;
    }
  }

  if (!seeds.is_long()) {
    return;  // some states are rare
  }
  for (const std::string state :
       {"a founder restarts between confirming and starting",
        "a leader dies before a removal is committed", "a lapsed lease is renewed",
        "a member gives up its cluster", "a watcher doubts itself"}) {
    CAPTURE(state);
    CHECK(seen[state] > 0);
  }
}

}  // namespace
