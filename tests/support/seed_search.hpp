/// @file
/// Runs a simulated scenario with many seeds: to show that it holds, or that it finds a planted
/// bug.
#pragma once

#include <cstddef>
#include <cstdint>
#include <exception>
#include <map>
#include <span>
#include <string>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "casty/testkit/unexpected.hpp"
#include "support/failed_checks.hpp"
#include "support/seed_range.hpp"

namespace support {

using seeded_scenario = casty::simulation::report (*)(std::uint64_t seed);

/// Each chosen seed passes. With enough seeds, each state of `sometimes` is reached, and so is
/// `rare_state`.
inline void explore(seeded_scenario run, const char* rare_state = nullptr) {
  const seed_range seeds = chosen_seeds();
  std::map<std::string, unsigned> reached;
  if (rare_state != nullptr) {
    reached[rare_state] = 0;
  }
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

struct detection {
  seeded_scenario run;
  std::uint64_t first_seed;  // of the search; it has found the bug before
};

/// 0 if 500 seeds pass.
inline std::uint64_t failing_seed(const detection& search) {
  constexpr std::uint64_t seeds_max = 500;
  for (std::uint64_t tried = 0; tried < seeds_max; ++tried) {
    const std::uint64_t seed = ((search.first_seed - 1 + tried) % seeds_max) + 1;
    try {
      with_checks([&] { return search.run(seed); });
    } catch (const failed_check& broken) {
      MESSAGE("seed " << seed << ": " << std::string(broken.what()));
      return seed;
    } catch (const casty::testkit::unexpected& broken) {
      MESSAGE("seed " << seed << ": " << std::string(broken.what()).substr(0, 110));
      return seed;
    }
  }
  return 0;
}

/// Each bug makes its scenario fail with a seed that passes without it.
///
/// @param planted_bug  Switches on one of `bugs`, counted from 1.
inline void detect_each(std::span<const detection> detections, std::span<const char* const> bugs,
                        int& planted_bug) {
  REQUIRE(bugs.size() == detections.size());
  for (std::size_t at = 0; at < detections.size(); ++at) {
    SUBCASE(bugs[at]) {
      planted_bug = static_cast<int>(at) + 1;
      const std::uint64_t seed = failing_seed(detections[at]);
      planted_bug = 0;

      REQUIRE(seed != 0);
      CHECK_NOTHROW((void)detections[at].run(seed));
    }
  }
}

}  // namespace support
