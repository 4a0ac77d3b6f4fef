// Replicated entities under random faults and settings, with the code that users run.
#include <doctest/doctest.h>

#include "support/replicated_operations.hpp"
#include "support/replicated_races.hpp"
#include "support/replicated_scenarios.hpp"
#include "support/seed_search.hpp"

namespace {

using namespace support::replicated;
using support::explore;

TEST_CASE("replication/replicator: no reply is taken back when owners die, pause or are slow") {
  explore(run_failing_owners);
}

TEST_CASE(
    "replication/replicator: stores fail, and return with the same, an empty or an older file") {
  explore(run_failing_stores);
}

TEST_CASE("replication/replicator: min_acks holds with few replicas, and in partitions") {
  explore(run_few_replicas);
}

TEST_CASE("replication/replicator: files survive the restart of all nodes, and backups restore") {
  explore(run_restarts, "a shard waits for its last store");
}

TEST_CASE("replication/replicator: the cluster grows, is updated and shrinks under load") {
  explore(run_changes_of_size);
}

TEST_CASE("replication/replicator: a distant replica joins a busy stream") {
  explore(run_distant_replica);
}

TEST_CASE("replication/replicator: a successor keeps records whose confirmation it has missed") {
  explore(run_unknown_confirmation);
}

TEST_CASE("replication/replicator: late notes of a former owner change no copy") {
  explore(run_late_notes);
}

TEST_CASE("replication/replicator: an incomplete copy gives its shard to a complete one") {
  explore(run_incomplete_successor);
}

TEST_CASE(
    "replication/replicator: a node that has joined again finds its peers after a partition") {
  explore(run_ended_links);
}

}  // namespace
