// The promise of replication, with settings, faults and an operator that are drawn from each seed.
#include <doctest/doctest.h>

#include "support/copies_losses.hpp"
#include "support/copies_scenarios.hpp"
#include "support/copies_stops.hpp"
#include "support/seed_search.hpp"

namespace {

TEST_CASE("replication/replicator: a lost disk loses nothing, also during other faults") {
  support::explore(support::copies::run_lost_disk);
}

TEST_CASE("replication/replicator: late files win against empty ones after a restart") {
  support::explore(support::copies::run_late_files);
}

TEST_CASE("replication/replicator: both histories of a fork are kept until one is discarded") {
  support::explore(support::copies::run_forks);
}

TEST_CASE("replication/replicator: rolling updates and scaling wait for slow copies") {
  support::explore(support::copies::run_rolling_update);
}

TEST_CASE("replication/replicator: the larger side serves although both reach the log") {
  support::explore(support::copies::run_partition);
}

TEST_CASE("replication/replicator: writes do not wait for a slow disk, copy or catch-up") {
  support::explore(support::copies::run_slow_parts);
}

TEST_CASE("replication/replicator: an accepted loss is loud, and the shard starts clean") {
  support::explore(support::copies::run_accepted_loss);
}

TEST_CASE("replication/replicator: a random mix of faults and operations loses nothing") {
  support::explore(support::copies::run_mix);
}

TEST_CASE("replication/replicator: any two files continue after all hosts have stopped at once") {
  support::explore(support::copies::run_joint_stop);
}

}  // namespace
