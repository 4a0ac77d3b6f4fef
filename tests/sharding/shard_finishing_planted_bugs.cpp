// The scenario of accepted work finds the bugs of support/accepted_work_planted_bugs.py.
#include <array>
#include <span>

#include <doctest/doctest.h>

#include "support/accepted_work.hpp"
#include "support/seed_search.hpp"

namespace casty::sharding {

// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables)
extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::sharding

namespace {

TEST_CASE("sharding/shard_finishing: each planted bug breaks a promise within 500 seeds") {
  constexpr support::detection search{support::run_accepted_work, 1};
  constexpr std::array detections{search, search, search};

  support::detect_each(detections, casty::sharding::planted_bugs, casty::sharding::planted_bug);
}

}  // namespace
