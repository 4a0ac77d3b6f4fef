#include "cluster/clients/client_messages.hpp"

#include <doctest/doctest.h>

#include "support/clients_scenarios.hpp"
#include "support/seed_search.hpp"

namespace {

TEST_CASE("cluster/clients/client_messages: updates give the real rows, also over skipped states") {
  support::explore(support::clients::run_random_updates);
}

}  // namespace
