// The scenario of direct asks finds the bugs of support/direct_requests_planted_bugs.py.
#include <array>
#include <span>

#include <doctest/doctest.h>

#include "support/direct_asks.hpp"
#include "support/seed_search.hpp"

namespace casty::sharding {

// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables)
extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::sharding

namespace {

TEST_CASE("sharding/direct_requests: each planted bug breaks a promise within 500 seeds") {
  constexpr support::detection search{support::run_direct_asks, 1};
  constexpr std::array detections{search, search, search};

  support::detect_each(detections, casty::sharding::planted_bugs, casty::sharding::planted_bug);
}

}  // namespace
