// Raft cores under random faults: no seed breaks a rule, and the cluster works again afterwards.
#include <cstdint>
#include <cstdlib>
#include <exception>
#include <string>

#include <doctest/doctest.h>

#include "support/raft_faults.hpp"

namespace {

TEST_CASE("consensus/raft_core: no seed breaks a rule of Raft") {
  const char* const wanted = std::getenv("CASTY_SEEDS");
  const std::uint64_t seeds = wanted == nullptr ? 100 : std::stoull(wanted);
  support::raft_checks::sightings total;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    try {
      support::run_with_replaced_entries(seed);
      const support::raft_checks::sightings seen = support::run_with_faults(seed);
      total.leaders_lost_in_change += seen.leaders_lost_in_change;
      total.snapshots_in_change += seen.snapshots_in_change;
      total.rival_candidates += seen.rival_candidates;
      total.failed_resignations += seen.failed_resignations;
    } catch (const std::exception& broken) {
      FAIL_CHECK(std::string(broken.what()));
    }
  }
  CHECK(total.leaders_lost_in_change > 0);
  CHECK(total.snapshots_in_change > 0);
  CHECK(total.rival_candidates > 0);
  CHECK(total.failed_resignations > 0);
}

}  // namespace
