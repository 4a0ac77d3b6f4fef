// Replicated entities under random faults and settings, with the code that users run.
#include <cstdint>
#include <exception>
#include <map>
#include <string>

#include <doctest/doctest.h>

#include "support/replicated_operations.hpp"
#include "support/replicated_races.hpp"
#include "support/replicated_scenarios.hpp"
#include "support/seed_range.hpp"

namespace {

using namespace support::replicated;

void run_seeds(simulation::report (*run)(std::uint64_t seed),
               std::map<std::string, unsigned> reached = {}) {
  const support::seed_range seeds = support::chosen_seeds();
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    try {
      for (const auto& [state, runs] : run(seed).reached) {
        reached[state] += runs;
      }
    } catch (const std::exception& broken) {
      FAIL_CHECK(std::string(broken.what()));
    }
  }
  for (const auto& each : reached) {
    CAPTURE(each.first);
    CHECK((each.second != 0 || !seeds.is_long()));
  }
}

TEST_CASE("replication/replicator: no reply is taken back when owners die, pause or are slow") {
  run_seeds(run_failing_owners);
}

TEST_CASE(
    "replication/replicator: stores fail, and return with the same, an empty or an older file") {
  run_seeds(run_failing_stores);
}

TEST_CASE("replication/replicator: min_acks holds with few replicas, and in partitions") {
  run_seeds(run_few_replicas);
}

TEST_CASE("replication/replicator: files survive the restart of all nodes, and backups restore") {
  run_seeds(run_restarts, {{"a shard waits for its last store", 0}});
}

TEST_CASE("replication/replicator: the cluster grows, is updated and shrinks under load") {
  run_seeds(run_changes_of_size);
}

TEST_CASE("replication/replicator: a distant replica joins a busy stream") {
  run_seeds(run_distant_replica);
}

TEST_CASE("replication/replicator: a successor keeps records whose confirmation it has missed") {
  run_seeds(run_unknown_confirmation);
}

TEST_CASE("replication/replicator: late notes of a former owner change no copy") {
  run_seeds(run_late_notes);
}

TEST_CASE("replication/replicator: an incomplete copy gives its shard to a complete one") {
  run_seeds(run_incomplete_successor);
}

TEST_CASE(
    "replication/replicator: a node that has joined again finds its peers after a partition") {
  run_seeds(run_ended_links);
}

}  // namespace
