#include "casty/sources/sink.hpp"

#include <span>
#include <string>

#include <doctest/doctest.h>

#include "casty/testkit/unexpected.hpp"
#include "support/source_scenarios.hpp"

namespace casty::sources {
extern int planted_bug;
extern const std::span<const char* const> planted_bugs;
}  // namespace casty::sources

TEST_CASE("sources/sink: the simulation finds each planted bug") {
  const auto run = [] { streamed::explore(streamed::seeds_of_all_ends, &streamed::end_one_side); };
  CHECK_NOTHROW(run());

  for (const std::string name : casty::sources::planted_bugs) {
    CAPTURE(name);
    ++casty::sources::planted_bug;
    CHECK_THROWS_AS(run(), casty::testkit::unexpected);
  }
}
