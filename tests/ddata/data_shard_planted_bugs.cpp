// The scenarios of distributed data find the bugs of support/ddata_planted_bugs.py.
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include <doctest/doctest.h>

#include "support/data_machine.hpp"
#include "support/data_scenarios.hpp"

namespace casty::ddata {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::ddata

namespace {

using namespace support::data;

simulation::report run_alone(std::uint64_t seed) {
  run_machine(seed);
  return {};
}

struct detection {
  simulation::report (*run)(std::uint64_t seed);
  std::uint64_t first_seed;  // it has found the bug before
};

// 0 if 500 seeds pass.
std::uint64_t find_bug(const detection& search) {
  constexpr std::uint64_t seeds_max = 500;
  for (std::uint64_t tried = 0; tried < seeds_max; ++tried) {
    const std::uint64_t seed = ((search.first_seed - 1 + tried) % seeds_max) + 1;
    try {
      (void)search.run(seed);
    } catch (const casty::testkit::unexpected& broken) {
      MESSAGE("seed " << seed << ": " << std::string(broken.what()).substr(0, 110));
      return seed;
    }
  }
  return 0;
}

TEST_CASE("ddata/data_shard: each planted bug breaks a promise within 500 seeds") {
  constexpr std::array detections{
      detection{run_failing_owners, 1},  detection{run_delayed_links, 1},
      detection{run_alone, 4},           detection{run_failing_owners, 208},
      detection{run_alone, 1},           detection{run_alone, 1},
      detection{run_alone, 1},           detection{run_delayed_links, 1},
      detection{run_failing_holders, 2}, detection{run_lost_shard, 37},
      detection{run_delayed_links, 2},   detection{run_broken_connections, 2},
      detection{run_alone, 50},          detection{run_alone, 30}};
  REQUIRE(casty::ddata::planted_bugs.size() == detections.size());

  for (std::size_t at = 0; at < detections.size(); ++at) {
    SUBCASE(casty::ddata::planted_bugs[at]) {
      casty::ddata::planted_bug = static_cast<int>(at) + 1;
      const std::uint64_t seed = find_bug(detections.at(at));
      casty::ddata::planted_bug = 0;

      REQUIRE(seed != 0);
      CHECK_NOTHROW((void)detections.at(at).run(seed));
    }
  }
}

}  // namespace
