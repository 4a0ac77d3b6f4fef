// The moves of banks and wallets find the bugs of support/archive_planted_bugs.py.
#include <array>
#include <span>
#include <string>

#include <doctest/doctest.h>

#include "support/archived_wallets.hpp"

namespace casty::archive {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::archive

namespace {

using support::archived::run_move;
using support::archived::run_wallet_move;

bool is_broken(void (*run)(support::archived::move_plan), const char* promise,
               std::uint64_t seeds) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    try {
      run(support::archived::move_of_seed(seed));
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
  constexpr std::array promises{"confirmed before its moment",   "shards delete nothing",
                                "schema_mismatch: GetEntries",   "no shard serves",
                                "confirmed before its moment",   "each delivery is applied once",
                                "each delivery is applied once", "each erasure ends"};
  constexpr std::size_t bugs_of_banks = 5;
  REQUIRE(casty::archive::planted_bugs.size() == promises.size());
  REQUIRE_FALSE(is_broken(run_move, "", 2));
  REQUIRE_FALSE(is_broken(run_wallet_move, "", 2));
  for (std::size_t at = 0; at < promises.size(); ++at) {
    const std::string name = casty::archive::planted_bugs[at];
    CAPTURE(name);
    casty::archive::planted_bug = static_cast<int>(at) + 1;
    CHECK(is_broken(at < bugs_of_banks ? run_move : run_wallet_move, promises.at(at), 200));
    casty::archive::planted_bug = 0;
  }
}

}  // namespace
