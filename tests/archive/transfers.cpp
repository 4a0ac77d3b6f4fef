#include <doctest/doctest.h>

#include "support/archive_scenarios.hpp"
#include "support/seed_search.hpp"

namespace {

using namespace support::archived;

TEST_CASE("archive/transfers: a bank under load moves between all pairs of storages and shards") {
  for (std::uint64_t seed = 1; seed <= 9; ++seed) {
    CAPTURE(seed);
    CHECK_NOTHROW(run_move(move_of_seed(seed)));
  }
}

TEST_CASE("archive/transfers: both commands can be repeated after a kill at each step") {
  for (std::size_t step = 1; step <= 7; ++step) {
    CAPTURE(step);
    move_plan plan = move_of_seed(step + 11);
    plan.fault_at = step;
    plan.kills_runner = true;
    CHECK_NOTHROW(run_move(plan));
  }
}

TEST_CASE("archive/transfers: a fault during each command changes no result") {
  support::explore([](std::uint64_t seed) {
    move_plan plan = move_of_seed(seed);
    plan.fault_at = 1 + (seed % 7);
    plan.kills_runner = seed % 11 < 2;
    return report_of_move(plan);
  });
}

}  // namespace
