// The code that users run, under random faults and settings: real entities, remoting, membership
// and configuration, over the simulated network, disks and database.
#include "casty/sharding/sharded.hpp"

#include <cstdint>
#include <exception>
#include <map>
#include <string>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "casty/simulation.hpp"
#include "support/real_stack_checks.hpp"
#include "support/real_stack_faults.hpp"
#include "support/real_stack_plan.hpp"
#include "support/seed_range.hpp"

namespace real_stack_test {

using namespace support::real_stack;

// A repeated run costs as much as another seed.
constexpr std::uint64_t repeats_every = 2;

void note_hard_states(simulation::cluster& c, const history& seen) {
  c.sometimes("an append has an unknown outcome", [&seen] { return seen.unknown_appends != 0; });
  c.sometimes("an exactly_once request outlasts a failover",
              [&seen] { return seen.has_outlasted_failover; });
  c.sometimes("the singleton fails over twice", [&seen] { return seen.newest_clock > 2; });
  c.sometimes("a node is removed while it runs", [&seen] { return seen.was_removed; });
  c.sometimes("a member lease lapses", [&seen] { return seen.has_lapsed; });
  c.sometimes("a mailbox overflows", [&seen] { return seen.has_overflown; });
  c.sometimes("a node is lost for the remoting", [&seen] { return seen.was_lost; });
  c.sometimes("a node leaves under load", [&seen] { return seen.leaves != 0; });
}

void run_plan(simulation::cluster& c, history& seen, const plan& drawn) {
  c.always("no singleton acts after its successor has started",
           [&seen] { return !seen.had_two_clocks; });
  probes first_messages(c, seen);
  first_messages.add_devices(0);
  first_messages.expect_replies(duration::seconds(10));

  troublemaker faults(c, seen);
  for (const trouble each : drawn.troubles) {
    c.run_for(faults.up_to(3000));
    faults.cause(each);
  }

  expect_recovery(c, seen);
  seen.has_load = false;
  expect_acknowledged_events(c, seen);
  note_hard_states(c, seen);
  c.run_for(duration::milliseconds(200));
}

simulation::report run_seed(std::uint64_t seed, const plan& drawn) {
  const simulation::options options{
      .seed = seed,
      .nodes = drawn.nodes,
      .length = {},
      .node = casty::cluster_options_of(casty::parse_config(drawn.config)),
      .twice = seed % repeats_every == 0};
  return simulation::run<history>(
      options,
      [&](simulation::node& node, history& seen) { start_program(node, seen, drawn.options); },
      [&](simulation::cluster& c, history& seen) { run_plan(c, seen, drawn); });
}

void run_seeds(bool has_store) {
  const support::seed_range seeds = support::chosen_seeds();
  std::map<std::string, unsigned> reached;

  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    const plan drawn = plan_drawing(seed, has_store).draw();
    try {
      for (const auto& [state, runs] : run_seed(seed, drawn).reached) {
        reached[state] += runs;
      }
    } catch (const std::exception& broken) {
      const std::string text = broken.what() + ('\n' + text_of(drawn));
      FAIL_CHECK(text);
    }
  }

  for (const auto& each : reached) {
    CAPTURE(each.first);
    CHECK((each.second != 0 || !seeds.is_long()));
  }
}

TEST_CASE("sharding/sharded: the real stack keeps its promises under random faults") {
  run_seeds(false);
}

TEST_CASE("sharding/sharded: the real stack keeps its promises with the agreed log in a store") {
  run_seeds(true);
}

}  // namespace real_stack_test
