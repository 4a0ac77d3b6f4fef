// The checks of `raft_world` find the bugs of support/raft_planted_bugs.py.
#include <cstdint>
#include <exception>
#include <span>
#include <string>

#include <doctest/doctest.h>

#include "support/failed_checks.hpp"
#include "support/raft_faults.hpp"

namespace casty::consensus {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::consensus

namespace {

// The first rule that a seed breaks; empty if there is none.
std::string find_broken_rule() {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    try {
      support::with_checks([&] { support::run_with_faults(seed); });
      support::with_checks([&] { support::run_with_replaced_entries(seed); });
    } catch (const std::exception& broken) {
      return broken.what();
    }
  }
  return {};
}

TEST_CASE("consensus/raft_core: each planted bug breaks a rule within 200 seeds") {
  for (const std::string name : casty::consensus::planted_bugs) {
    CAPTURE(name);
    ++casty::consensus::planted_bug;
    CHECK(find_broken_rule() != "");
  }
  casty::consensus::planted_bug = 0;
  CHECK(find_broken_rule() == "");
}

}  // namespace
