// The scenarios of support/claim_scenarios.hpp find the bugs of support/claim_planted_bugs.py.
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include <doctest/doctest.h>

#include "support/claim_scenarios.hpp"
#include "support/failed_checks.hpp"
#include "support/projected_accounts.hpp"

namespace casty::sharding {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::sharding

namespace {

struct detection {
  void (*run)(std::uint64_t seed);
  const char* promise;
};

// Empty if all seeds pass.
std::string first_failure(void (*run)(std::uint64_t), std::uint64_t seeds) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    try {
      support::with_checks([&] { run(seed); });
    } catch (const support::failed_check& broken) {
      return broken.what();
    } catch (const casty::testkit::unexpected& broken) {
      MESSAGE("found by seed " << seed);
      return broken.what();
    }
  }
  return {};
}

TEST_CASE("sharding/storage/journal_claims: each planted bug breaks a promise within 500 seeds") {
  constexpr std::array detections{
      detection{support::run_two_clusters, "cluster"},
      detection{support::run_claim_without_leader, "a member without a lease does not claim"},
      detection{support::run_raise_during_request, "each request is applied at most once"},
      detection{support::run_paused_projection, "a paused owner lowers no offset"},
      detection{support::run_paused_projection, "a former owner handles no event"}};
  REQUIRE(casty::sharding::planted_bugs.size() == detections.size());

  for (std::size_t at = 0; at < detections.size(); ++at) {
    const std::string name = casty::sharding::planted_bugs[at];
    CAPTURE(name);
    REQUIRE(first_failure(detections.at(at).run, 2).empty());
    casty::sharding::planted_bug = static_cast<int>(at) + 1;
    const std::string failure = first_failure(detections.at(at).run, 500);
    casty::sharding::planted_bug = 0;

    CHECK(failure.find(detections.at(at).promise) != std::string::npos);
  }
}

}  // namespace
