// The scenarios of replication find the bugs of support/replication_planted_bugs.py.
#include <array>
#include <cstdint>
#include <span>

#include <doctest/doctest.h>

#include "cluster/state/copy_table.hpp"
#include "support/copies_losses.hpp"
#include "support/copies_scenarios.hpp"
#include "support/replicated_operations.hpp"
#include "support/replicated_races.hpp"
#include "support/replicated_scenarios.hpp"
#include "support/seed_search.hpp"
#include "support/wrong_machine_scenarios.hpp"

namespace casty::replication {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::replication

namespace {

using namespace support::replicated;
using support::detection;
namespace copies = support::copies;
namespace wrong = support::wrong_machine;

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

// The first sets of these shards need more than one command.
simulation::report run_many_shards(std::uint64_t seed) {
  drawn_run drawn(seed);
  drawn.options.nodes = 1;
  drawn.options.node.seed_nodes.resize(1);
  drawn.program = {.num_shards = 4096, .replication = {.replicas = 2}, .has_clients = false};
  drawn.is_watched = false;
  return run_drawn(drawn, [](checked_run& run) { run.expect_service(duration::seconds(3)); });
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
      detection{run_failing_owners, 4},       detection{run_failing_owners, 30},
      detection{copies::run_lost_disk, 1},    detection{copies::run_late_files, 1},
      detection{copies::run_forks, 1},        detection{copies::run_rolling_update, 1},
      detection{copies::run_partition, 1},    detection{copies::run_slow_parts, 1},
      detection{copies::run_slow_parts, 1},   detection{copies::run_slow_parts, 1},
      detection{run_many_shards, 1},          detection{wrong::run_damage_of_all_copies, 1},
      detection{wrong::run_split, 1},         detection{wrong::run_wrong_clock, 1}};

  support::detect_each(detections, casty::replication::planted_bugs,
                       casty::replication::planted_bug);
}

}  // namespace
