// The scenarios of distributed data find the bugs of support/ddata_planted_bugs.py.
#include <array>
#include <cstdint>
#include <span>

#include <doctest/doctest.h>

#include "support/data_feed_scenarios.hpp"
#include "support/data_linearizable.hpp"
#include "support/data_machine.hpp"
#include "support/data_older_copy.hpp"
#include "support/data_scenarios.hpp"
#include "support/seed_search.hpp"

namespace casty::ddata {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::ddata

namespace {

using namespace support::data;
using support::detection;
using support::listeners::run_feed_with_failovers;
using support::listeners::run_feed_with_slow_node;

simulation::report run_alone(std::uint64_t seed) {
  run_machine(seed);
  return {};
}

TEST_CASE("ddata/shard/data_shard: each planted bug breaks a promise within 500 seeds") {
  constexpr std::array detections{detection{run_failing_owners, 1},
                                  detection{run_calls_with_delays, 1},
                                  detection{run_alone, 4},
                                  detection{run_unheard_owner, 123},
                                  detection{run_alone, 1},
                                  detection{run_alone, 1},
                                  detection{run_alone, 1},
                                  detection{run_calls_with_delays, 1},
                                  detection{run_failing_holders, 2},
                                  detection{run_lost_shard, 167},
                                  detection{run_calls_with_delays, 2},
                                  detection{run_broken_connections, 2},
                                  detection{run_alone, 50},
                                  detection{run_alone, 30},
                                  detection{run_older_copy, 1},
                                  detection{run_older_copy, 1},
                                  detection{run_calls_with_clock_jumps, 29},
                                  detection{run_calls_with_delays, 1},
                                  detection{run_calls_with_stops, 1},
                                  detection{run_calls_with_failovers, 1},
                                  detection{run_calls_with_delays, 1},
                                  detection{run_calls_with_stops, 9},
                                  detection{run_calls_with_failovers, 2},
                                  detection{run_calls_with_stops, 2},
                                  detection{run_calls_with_delays, 1},
                                  detection{run_calls_with_delays, 1},
                                  detection{run_calls_with_delays, 3},
                                  detection{run_calls_with_delays, 3},
                                  detection{run_calls_with_delays, 1},
                                  detection{run_calls_with_stops, 3},
                                  detection{run_feed_with_failovers, 1},
                                  detection{run_feed_with_slow_node, 1},
                                  detection{run_feed_with_failovers, 7},
                                  detection{run_feed_with_failovers, 1},
                                  detection{run_feed_with_failovers, 1},
                                  detection{run_feed_with_failovers, 5},
                                  detection{run_feed_with_failovers, 1}};

  support::detect_each(detections, casty::ddata::planted_bugs, casty::ddata::planted_bug);
}

}  // namespace
