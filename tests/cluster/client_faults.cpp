// Clients under seeded faults: see support/clients_scenarios.hpp.
#include "casty/cluster/client.hpp"

#include <doctest/doctest.h>

#include "support/clients_scenarios.hpp"
#include "support/seed_search.hpp"

namespace {

TEST_CASE("cluster/client: requests, tells, maps and locks keep their rules under random faults") {
  support::explore(support::clients::run_random_faults, "a session ends");
}

TEST_CASE("cluster/client: no transfer fails while members fail") {
  support::explore(support::clients::run_member_failures);
}

TEST_CASE("cluster/client: a rolling update loses no transfer and no tell") {
  support::explore(support::clients::run_rolling_update);
}

TEST_CASE("cluster/client: a session outlasts the replacement of all members") {
  support::explore(support::clients::run_replacement);
}

TEST_CASE("cluster/client: refs outlast a restart of all members, with and without data_dir") {
  support::explore(support::clients::run_full_restart);
}

TEST_CASE("cluster/client: an absent client loses its lock before another one gets it") {
  support::explore(support::clients::run_absent_holder);
}

TEST_CASE("cluster/client: a lost shard grants no lock that a client still holds") {
  support::explore(support::clients::run_lost_lock);
}

TEST_CASE("cluster/client: restarted members with a journal or data_dir respect a client's lock") {
  support::explore(support::clients::run_restart_under_lock);
}

TEST_CASE("cluster/client: a late renewal gives no lease to a client that is being removed") {
  support::explore(support::clients::run_late_renewal);
}

}  // namespace
