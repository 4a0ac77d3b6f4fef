// The runs of support/restored_store.hpp find the bugs of support/store_planted_bugs.py.
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <stdexcept>
#include <string>

#include <doctest/doctest.h>

#include "support/failed_checks.hpp"
#include "support/restored_store.hpp"

namespace casty::consensus {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::consensus

namespace {

// Empty if all seeds pass.
std::string first_broken_promise(std::uint64_t seeds) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    try {
      support::with_checks([&] { support::restored_store_run(seed).run(); });
    } catch (const std::runtime_error& broken) {
      MESSAGE("found by seed " << seed);
      return broken.what();
    }
  }
  return {};
}

TEST_CASE("consensus/store_log: each planted bug breaks a promise within 500 seeds") {
  constexpr std::array promises{"two members may act as leader",
                                "a leader acts again after its lease has ended",
                                "nodes have different histories"};
  REQUIRE(casty::consensus::planted_bugs.size() == promises.size());
  REQUIRE(first_broken_promise(5).empty());

  for (std::size_t at = 0; at < promises.size(); ++at) {
    casty::consensus::planted_bug = static_cast<int>(at) + 1;
    const std::string broken = first_broken_promise(500);
    casty::consensus::planted_bug = 0;

    CHECK(broken == promises.at(at));
  }
}

}  // namespace
