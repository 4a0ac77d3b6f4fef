// The moves of support/archive_scenarios.hpp find the bugs of support/archive_planted_bugs.py.
#include <array>
#include <span>
#include <string>

#include <doctest/doctest.h>

#include "support/archive_scenarios.hpp"

namespace casty::archive {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::archive

namespace {

bool is_broken(const char* promise, std::uint64_t seeds) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    try {
      support::archived::run_move(support::archived::move_of_seed(seed));
    } catch (const casty::testkit::unexpected& broken) {
      if (support::has(broken.what(), promise)) {
        MESSAGE("found by seed " << seed);
        return true;
      }
    }
  }
  return false;
}

TEST_CASE("archive/transfers: each planted bug breaks its promise within 200 seeds") {
  // Without new epochs, a `GetEntries` gets the stored reply to an imported `Book`.
  constexpr std::array promises{"confirmed before its moment", "shards delete nothing",
                                "schema_mismatch: GetEntries", "no shard serves",
                                "confirmed before its moment"};
  REQUIRE(casty::archive::planted_bugs.size() == promises.size());
  REQUIRE_FALSE(is_broken("", 2));
  for (std::size_t at = 0; at < promises.size(); ++at) {
    const std::string name = casty::archive::planted_bugs[at];
    CAPTURE(name);
    casty::archive::planted_bug = static_cast<int>(at) + 1;
    CHECK(is_broken(promises.at(at), 200));
    casty::archive::planted_bug = 0;
  }
}

}  // namespace
