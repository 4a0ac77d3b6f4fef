// The scenarios of replication find the bugs of support/replication_planted_bugs.py.
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include <doctest/doctest.h>

#include "cluster/state/copy_table.hpp"
#include "support/replicated_operations.hpp"
#include "support/replicated_races.hpp"
#include "support/replicated_scenarios.hpp"

namespace casty::replication {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::replication

namespace {

using namespace support::replicated;
using scenario = simulation::report (*)(std::uint64_t seed);

// A primary has one open proposal, and learns its end. So no run has an outdated one.
simulation::report run_outdated_proposal(std::uint64_t /*seed*/) {
  namespace cluster = casty::cluster;
  cluster::shard_table shards{{"t", {.hosts = {1}, .rows = {{.epoch = 7, .owner = 1}}}}};
  cluster::copy_table copies;
  copies["t"].stores = {{.id = 10, .member = 1}, {.id = 20, .member = 2}};
  copies["t"].rows = {{.in_sync = {10, 20}, .version = 9}};
  const cluster::set_in_sync late{"t", {{.epoch = 7, .version = 8, .stores = {{10, 1}}}}};
  if (apply({.copies = copies, .shards = shards, .index = 12, .proposer = 1}, late)) {
    throw casty::testkit::unexpected("an outdated proposal has changed the set", 0, {});
  }
  return {};
}

struct detection {
  scenario run;
  std::uint64_t seed;  // at which the search begins, because it has found the bug before
};

constexpr std::uint64_t seeds_max = 500;

// 0 if all seeds pass.
std::uint64_t failing_seed(const detection& search) {
  for (std::uint64_t tried = 0; tried < seeds_max; ++tried) {
    const std::uint64_t seed = ((search.seed - 1 + tried) % seeds_max) + 1;
    try {
      (void)search.run(seed);
    } catch (const casty::testkit::unexpected& broken) {
      MESSAGE("seed " << seed << ": " << std::string(broken.what()).substr(0, 110));
      return seed;
    }
  }
  return 0;
}

TEST_CASE("replication/replicator: each planted bug breaks a promise within 500 seeds") {
  constexpr std::array detections{
      detection{run_late_notes, 3},           detection{run_outdated_proposal, 1},
      detection{run_few_replicas, 1},         detection{run_distant_replica, 1},
      detection{run_distant_replica, 3},      detection{run_unknown_confirmation, 1},
      detection{run_unknown_confirmation, 3}, detection{run_failing_stores, 7},
      detection{run_failing_owners, 1},       detection{run_failing_owners, 1},
      detection{run_failing_owners, 1},       detection{run_incomplete_successor, 2},
      detection{run_failing_stores, 1},       detection{run_restarts, 13},
      detection{run_failing_owners, 4},       detection{run_failing_owners, 30}};
  REQUIRE(casty::replication::planted_bugs.size() == detections.size());

  for (std::size_t at = 0; at < detections.size(); ++at) {
    SUBCASE(casty::replication::planted_bugs[at]) {
      casty::replication::planted_bug = static_cast<int>(at) + 1;
      const std::uint64_t seed = failing_seed(detections.at(at));
      casty::replication::planted_bug = 0;

      REQUIRE(seed != 0);
      CHECK_NOTHROW((void)detections.at(at).run(seed));
    }
  }
}

}  // namespace
