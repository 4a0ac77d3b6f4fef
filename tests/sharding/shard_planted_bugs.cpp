// The checks of `shard_world` find the bugs of support/shard_planted_bugs.py, and the bugs of
// support/membership_planted_bugs.py that give a shard two owners.
#include <algorithm>
#include <cstdint>
#include <span>
#include <stdexcept>
#include <string>

#include <doctest/doctest.h>

#include "support/failed_checks.hpp"
#include "support/shard_faults.hpp"
#include "support/shard_lease_faults.hpp"

namespace casty::cluster {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::cluster

namespace casty::sharding {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::sharding

namespace {

void run_random_faults(std::uint64_t seed) {
  support::shard_world world(seed, {.has_skewed_clocks = true}, support::habits_of(seed));
  support::run_with_faults(world, seed);
}

void run_lease_fault(std::uint64_t seed) {
  support::shard_world world(seed, {.has_skewed_clocks = true});
  world.compares_leases = false;
  support::run_with_lease_fault(world, seed);
}

// The first promise that a seed breaks; empty if there is none. Other exceptions fail the test.
std::string find_broken_promise(void (*run)(std::uint64_t), std::uint64_t seeds) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    try {
      support::with_checks([&] { run(seed); });
    } catch (const support::failed_check& broken) {
      return broken.what();
    } catch (const support::broken_promise& broken) {
      MESSAGE(std::string(broken.what()));
      return broken.what();
    }
  }
  return {};
}

bool removes_too_early(std::uint64_t seed) {
  support::shard_world world(seed, {.has_skewed_clocks = true});
  try {
    support::with_checks([&] { support::run_with_lease_fault(world, seed); });
  } catch (const std::runtime_error& broken) {
    REQUIRE(std::string(broken.what()) == "a member is removed while its lease is valid");
    return true;
  }
  return false;
}

// Activates a bug for its lifetime.
class active_bug {
 public:
  active_bug(int& number, std::span<const char* const> names, const std::string& name)
      : number_(number) {
    const auto found = std::ranges::find(names, name);
    REQUIRE(found != names.end());
    number_ = 1 + static_cast<int>(found - names.begin());
  }
  active_bug(const active_bug&) = delete;
  active_bug& operator=(const active_bug&) = delete;
  ~active_bug() { number_ = 0; }

 private:
  int& number_;
};

TEST_CASE("sharding/shard: each planted bug breaks a promise within 500 seeds") {
  REQUIRE(find_broken_promise(run_random_faults, 10) == "");  // without a bug
  for (const std::string name : casty::sharding::planted_bugs) {
    CAPTURE(name);
    const active_bug bug(casty::sharding::planted_bug, casty::sharding::planted_bugs, name);
    CHECK(find_broken_promise(run_random_faults, 500) != "");
  }
}

TEST_CASE("sharding/shard: each planted bug of leases gives a shard two owners within 500 seeds") {
  REQUIRE(find_broken_promise(run_lease_fault, 10) == "");  // without a bug
  for (const std::string name :
       {"the leader confirms renewals without a valid lease",
        "shards move before the lease has ended", "the lease counts from the confirmation",
        "a new leader does not count from its election",
        "the lease is not checked after a pause"}) {
    CAPTURE(name);
    const active_bug bug(casty::cluster::planted_bug, casty::cluster::planted_bugs, name);
    CHECK(find_broken_promise(run_lease_fault, 500) == "two members serve a shard");
  }
}

// These bugs cannot give a shard two owners: the shard allocator also waits for the member lease.
TEST_CASE("sharding/shard: has one owner although a planted bug removes the owner too early") {
  for (const std::string name : {"a renewal is confirmed after the removal was proposed",
                                 "a removal is proposed without a term"}) {
    CAPTURE(name);
    const active_bug bug(casty::cluster::planted_bug, casty::cluster::planted_bugs, name);
    std::uint64_t seed = 1;
    while (seed <= 500 && !removes_too_early(seed)) {
      ++seed;
    }

    MESSAGE("found by seed " << seed);
    CHECK(seed <= 500);
    CHECK_NOTHROW(run_lease_fault(seed));
  }
}

}  // namespace
