// All structures of distributed data against their sequential models.
#include "casty/ddata/distributed.hpp"

#include <cstdint>
#include <exception>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/data_linearizable.hpp"
#include "support/seed_search.hpp"

namespace {

using namespace support::data;

// Each seed passes. Ten seeds reach the `wanted` states, and each result of the main calls.
void explore_calls(support::seeded_scenario run, std::set<std::string> wanted) {
  for (const std::string each :
       {"counter: expire", "map: compare_and_set", "map: expire", "set: put", "set: expire",
        "lock: hold", "lock: hold with a wait", "semaphore: hold with a wait",
        "barrier: arrive with a wait", "queue: dequeue with a wait", "queue: reserve with a wait",
        "job queue: enqueue", "job queue: enqueue with a wait", "job queue: reserve with a wait",
        "job queue: ack", "job queue: extend", "job queue: retry_failed"}) {
    wanted.insert({each + ": yes", each + ": no"});
  }
  wanted.insert({"abandoned", "timeout", "lock: hold with a wait: unknown",
                 "barrier: arrive with a wait: unknown", "job queue: reserve with a wait: unknown",
                 "job queue: reserve with a wait: again",
                 "job queue: reserve with a wait: unreadable"});
  const support::seed_range seeds = support::chosen_seeds();

  // A quick run continues with the seeds of a full one, until it has reached the rare states.
  const std::uint64_t last_extra = seeds.last - seeds.first < 9 ? 0 : support::seed_range().last;
  for (std::uint64_t seed = seeds.first;
       seed <= seeds.last || (!wanted.empty() && seed <= last_extra); ++seed) {
    try {
      for (const auto& each : run(seed).reached) {
        wanted.erase(each.first);
      }
    } catch (const std::exception& broken) {
      FAIL_CHECK(std::string(broken.what()));
    }
  }

  for (const std::string& each : wanted) {
    CHECK_MESSAGE(seeds.last - seeds.first < 9, "not reached: " << each);
  }
}

TEST_CASE("ddata/distributed: all structures are linearizable on delayed links") {
  explore_calls(run_calls_with_delays, {"job queue: dequeue: unreadable"});
}

TEST_CASE("ddata/distributed: all structures are linearizable across orderly stops") {
  explore_calls(run_calls_with_stops, {"a stop ends a wait"});
}

TEST_CASE("ddata/distributed: all structures are linearizable across failovers") {
  explore_calls(run_calls_with_failovers, {"a grant is lost", "system_terminated"});
}

TEST_CASE("ddata/distributed: all structures are linearizable while wall clocks differ") {
  explore_calls(run_calls_with_clock_jumps, {});
}

}  // namespace
