// The scenarios with tills find the bugs of support/entities_planted_bugs.py.
#include <array>
#include <cstdint>
#include <span>

#include <doctest/doctest.h>

#include "support/call_days.hpp"
#include "support/seed_search.hpp"
#include "support/till_audit.hpp"

namespace casty::sharding {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::sharding

namespace {

using casty::simulation::report;
using support::call_model::day;

template <day Kind>
constexpr support::detection on_day{
    [](std::uint64_t seed) { return support::call_model::run_day(Kind, seed); }, 1};

report hung_attempts(std::uint64_t /*seed*/) {
  support::call_model::run_hung_attempts(2);
  return {};
}

report stop_with_hung_attempt(std::uint64_t /*seed*/) {
  support::call_model::run_stop_with_hung_attempt();
  return {};
}

TEST_CASE(
    "persistence/entities/outside_calls: each planted bug breaks a promise within 500 seeds") {
  const support::detection calls{support::tills::run_calls, 1};
  const support::detection keys{support::tills::run_keys, 2};
  const support::detection outage = on_day<day::storage_outage>;
  const support::detection update = on_day<day::rolling_update>;
  const support::detection crash = on_day<day::crashing_performer>;
  const support::detection backlog = on_day<day::backlog>;
  const support::detection services = on_day<day::failing_services>;
  const support::detection hung{hung_attempts, 1};
  const support::detection stop{stop_with_hung_attempt, 1};
  const std::array detections{
      calls,   calls,   calls,    calls,    calls,    keys,     keys,  keys,  keys,  keys,
      outage,  outage,  update,   update,   update,   update,   crash, crash, crash, backlog,
      backlog, backlog, services, services, services, services, hung,  hung,  stop};

  support::detect_each(detections, casty::sharding::planted_bugs, casty::sharding::planted_bug);
}

}  // namespace
