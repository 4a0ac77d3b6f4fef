// All durable features together, under random options and faults: see support/workload_model.hpp.
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "support/environment.hpp"
#include "support/seed_range.hpp"
#include "support/workload_model.hpp"

namespace {

using support::workload::outcome;
using support::workload::planted_bug;
using support::workload::run_workload;

TEST_CASE("simulation/workload: all durable features keep their promises together") {
  const support::seed_range seeds = support::chosen_seeds();
  // It would replace the seeds that a run gives to its two clusters.
  const support::environment_variable unset("CASTY_SEED", nullptr);
  std::map<std::string, std::int64_t> reached;

  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    const outcome run = run_workload(seed);
    for (const auto& each : run.violations) {
      FAIL_CHECK("CASTY_SEED=" << seed << " " << run.description << "not true: " << each.first
                               << "; " << each.second);
    }
    for (const auto& [name, count] : run.counts) {
      reached[name] += count;
    }
  }

  for (const std::string name :
       {"reminders", "deliveries", "erased commands", "stashed commands", "sources", "gaps",
        "updated nodes", "lost disks", "restored backups", "final exports", "gaps of projections",
        "repeated keys", "unanswered calls"}) {
    CAPTURE(name);
    CHECK((reached[name] != 0 || !seeds.is_long()));
  }
}

TEST_CASE("simulation/workload: the checks find each bug of the program within 20 seeds") {
  using enum planted_bug;
  constexpr std::array bugs{
      std::pair(lost_delivery, "a transfer arrives once"),
      std::pair(double_delivery, "the money is conserved"),
      std::pair(lost_reminder, "each reminder fires"),
      std::pair(early_reminder, "no reminder is early"),
      std::pair(no_cancellation, "only a reminder that is set fires"),
      std::pair(no_erasure, "an order without money is erased"),
      std::pair(lost_publication,
                "a subscribed entity gets each message, or a report of the gap before it"),
      std::pair(skipped_projection, "a projection has all events once")};

  for (const auto& [bug, promise] : bugs) {
    bool is_found = false;
    for (std::uint64_t seed = 1; seed <= 20 && !is_found; ++seed) {
      is_found = run_workload(seed, bug).violations.contains(promise);
    }
    const std::string broken = promise;
    CAPTURE(broken);
    CHECK(is_found);
  }
}

}  // namespace
