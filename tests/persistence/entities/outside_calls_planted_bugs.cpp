// The random orders to tills find the bugs of support/entities_planted_bugs.py.
#include <array>
#include <span>

#include <doctest/doctest.h>

#include "support/seed_search.hpp"
#include "support/till_audit.hpp"

namespace casty::sharding {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::sharding

namespace {

TEST_CASE(
    "persistence/entities/outside_calls: each planted bug breaks a promise within 500 seeds") {
  const support::detection calls{support::tills::run_calls, 1};
  const support::detection keys{support::tills::run_keys, 2};
  const std::array detections{calls, calls, calls, calls, calls, keys, keys, keys, keys, keys};

  support::detect_each(detections, casty::sharding::planted_bugs, casty::sharding::planted_bug);
}

}  // namespace
