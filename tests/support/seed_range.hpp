/// @file
/// The seeds of a family of simulated runs.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <exception>
#include <string>

#include <doctest/doctest.h>

namespace support {

/// 50 seeds, or as many as CASTY_SEEDS says. 5 with sanitizers or without optimization, because
/// such builds are slow. CASTY_SEED=7 repeats one.
struct seed_range {
  std::uint64_t first = 1;
  std::uint64_t last = 50;

  /// Whether rare states can be expected.
  [[nodiscard]] bool is_long() const noexcept { return last - first >= 49; }
};

/// A fifth of `seeds` in the quick suites, but no fewer than 3. The suite `seeds` runs all of them.
inline std::uint64_t seeds_of_suite(std::uint64_t seeds) {
  const bool is_quick = std::getenv("CASTY_QUICK_SEEDS") != nullptr;
  return is_quick ? std::min(seeds, std::max<std::uint64_t>(seeds / 5, 3)) : seeds;
}

inline seed_range chosen_seeds() {
  seed_range seeds;
  seeds.last = seeds_of_suite(seeds.last);
#ifdef CASTY_FEW_SEEDS
  seeds.last = 5;
#endif
  if (const char* const repeated = std::getenv("CASTY_SEED")) {
    seeds.first = std::strtoull(repeated, nullptr, 10);
    seeds.last = seeds.first;
  } else if (const char* const count = std::getenv("CASTY_SEEDS")) {
    seeds.last = std::strtoull(count, nullptr, 10);
  }
  return seeds;
}

/// Runs each scenario, which has a `name`, with the chosen seeds: `run(scenario, seed)`. A broken
/// promise is an exception.
template <class Scenarios, class Run>
void run_scenarios(const Scenarios& scenarios, const Run& run) {
  const seed_range seeds = chosen_seeds();
  for (const auto& each : scenarios) {
    SUBCASE(each.name) {
      for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
        try {
          run(each, seed);
        } catch (const std::exception& broken) {
          FAIL_CHECK("scenario " << std::string(each.name) << ", CASTY_SEED=" << seed << ": "
                                 << std::string(broken.what()));
        }
      }
    }
  }
}

}  // namespace support
