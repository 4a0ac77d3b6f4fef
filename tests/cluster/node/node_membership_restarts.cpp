// The log of members that restart with a `data_dir`.
#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"

namespace node_membership_restarts_test {

namespace simulation = casty::simulation;
using casty::duration;

TEST_CASE("cluster/node_membership: a node logs the voters that it waits for, and nothing else") {
  support::recorded_log log;
  simulation::options options = log.with(support::three_founders(1));
  options.node.data_dir = "state";

  (void)simulation::run(
      options, [](simulation::node& /*node*/) {},
      [](simulation::cluster& c) {
        c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(5));
        for (unsigned each = 0; each < 3; ++each) {
          c[each].stop();
          c.run_for(duration::seconds(3));
        }
        c[0].start();
        c.run_for(duration::seconds(15));
        c.heal();
        c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(20));
      });

  CHECK(log.count("waits for the majority") == 1);
  CHECK(log.count("refused") == 0);
}

}  // namespace node_membership_restarts_test
