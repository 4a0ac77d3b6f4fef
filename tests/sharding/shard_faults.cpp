// Random hand-offs and faults over `shard_world`.
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "support/seed_range.hpp"
#include "support/shard_faults.hpp"
#include "support/shard_lease_faults.hpp"

namespace {

TEST_CASE("sharding/shard: keeps its promises under random faults, and recovers") {
  const support::seed_range seeds = support::chosen_seeds();
  support::membership_checks::sightings seen;
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    CAPTURE(seed);
    support::shard_world world(seed, {.has_skewed_clocks = true}, support::habits_of(seed));
    CHECK_NOTHROW(support::run_with_faults(world, seed));
    for (const auto& [state, count] : world.checks.seen()) {
      seen[state] += count;
    }
  }

  if (!seeds.is_long()) {
    return;  // some states are rare
  }
  for (const std::string state :
       {"the leader is killed during a hand-off", "the new owner is removed before the release",
        "a shard is handed off again before all messages have followed",
        "a message waits for a newer shard table",
        "a message is dropped because the old path was closed"}) {
    CAPTURE(state);
    CHECK(seen[state] > 0);
  }
}

TEST_CASE("sharding/shard: has one owner when faults attack the member lease, and recovers") {
  const support::seed_range seeds = support::chosen_seeds();
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    CAPTURE(seed);
    support::shard_world world(seed, {.has_skewed_clocks = true}, {.remembers = seed % 2 == 0});
    CHECK_NOTHROW((support::run_with_lease_fault(world, seed), world.check_recovery()));
  }
}

}  // namespace
