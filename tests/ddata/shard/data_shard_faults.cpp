// Distributed data under random faults and settings, with the code that users run.
#include <doctest/doctest.h>

#include "support/data_scenarios.hpp"
#include "support/seed_search.hpp"

namespace {

using namespace support::data;
using support::explore;

TEST_CASE("ddata/shard/data_shard: no reply is taken back when the owner dies, pauses or leaves") {
  explore(run_failing_owners, "an owner fails while others wait for a lock");
}

TEST_CASE("ddata/shard/data_shard: the grants of a holder that dies or pauses go to others") {
  explore(run_failing_holders, "a consumer fails with a reservation");
}

TEST_CASE("ddata/shard/data_shard: a lock has one holder while the link to its owner fails") {
  explore(run_failing_link);
}

TEST_CASE("ddata/shard/data_shard: repeated batches are applied once, and in order") {
  explore(run_broken_connections);
}

TEST_CASE("ddata/shard/data_shard: data survives failures of disks and of the database") {
  explore(run_failing_storage);
}

TEST_CASE("ddata/shard/data_shard: a lost shard grants no lock that somebody still holds") {
  explore(run_lost_shard);
}

TEST_CASE("ddata/shard/data_shard: data survives the restart of all nodes, also of one or two") {
  explore(run_restarts);
}

}  // namespace
