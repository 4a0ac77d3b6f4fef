// The time until hosted entities reply again after a restart, in the simulation.
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/simulation.hpp"
#include "runtime/services/system_services.hpp"
#include "simulation/run_state.hpp"
#include "support/simulated_members.hpp"

namespace stopped_members_test {

using namespace std::chrono_literals;
using casty::duration;
namespace simulation = casty::simulation;

struct Add {
  casty::reply_to<int> reply_to;
};
struct Added {};

namespace {

constexpr casty::entity_type<Add> counters("counters");
constexpr duration member_lease = 3s;

void host_counters(simulation::node& node) {
  const auto add = [](casty::entity_context<Add, Added>& ctx, int count, const Add& /*m*/) {
    ctx.persist(Added{});
    return count + 1;
  };
  node.system().host(
      counters,
      casty::behaviors::entity(0, casty::on_event<Added>([](int& count, Added /*e*/) { ++count; }),
                               casty::on_command<Add>(add)),
      {.num_shards = 6});
}

// Starts all nodes. Returns the time until entities of all shards have replied with `count`.
duration time_of_start(simulation::cluster& c, int count) {
  const duration begin = c.now();
  for (unsigned node = 0; node < c.size(); ++node) {
    if (!c[node].is_up()) {
      c[node].start();
    }
  }
  std::vector<casty::future<int>> replies;
  for (char id = 'a'; id <= 'z'; ++id) {
    replies.push_back(c[0].system().ask<Add>(counters[std::string(1, id)]));
  }
  for (casty::future<int>& each : replies) {
    CHECK(std::move(each).get() == count);
  }
  return c.now() - begin;
}

// `node::stop` blocks, so the nodes would leave one after the other.
void stop_together(simulation::cluster& c) {
  for (unsigned node = 0; node < c.size(); ++node) {
    casty::detail::services_of(c[node].system())->is_terminating = true;
    simulation::node_process& process = c[node].inside().process();
    process.net.post([&process] { (void)process.request("casty 1 leave"); });
  }
  c.run_for(4s);
  for (unsigned node = 0; node < c.size(); ++node) {
    REQUIRE(c[node].system().members().empty());
    casty::detail::services_of(c[node].system())->is_terminating = false;
    c[node].kill();
  }
}

TEST_CASE("cluster/stopped_members: a single node waits for its lease only after a crash") {
  simulation::options options{.nodes = 1, .length = {}};
  options.node.storage = "sqlite:events";
  (void)simulation::run(options, host_counters, [](simulation::cluster& c) {
    const duration first = time_of_start(c, 1);

    c[0].stop();
    CHECK(time_of_start(c, 2) < first + 500ms);
    c[0].kill();
    CHECK(time_of_start(c, 3) > member_lease);
    c[0].stop();
    CHECK(time_of_start(c, 4) < first + 500ms);
  });
}

TEST_CASE("cluster/stopped_members: a stop soon after a crash does not end the earlier lease") {
  simulation::options options{.nodes = 1, .length = {}};
  options.node.storage = "sqlite:events";
  (void)simulation::run(options, host_counters, [](simulation::cluster& c) {
    (void)time_of_start(c, 1);
    c[0].kill();
    const duration crash = c.now();

    c[0].start();
    c.run_for(500ms);
    c[0].stop();
    (void)time_of_start(c, 2);

    CHECK(c.now() - crash > member_lease);
  });
}

TEST_CASE("cluster/stopped_members: a last member with other seeds keeps the time to meet them") {
  simulation::options options = support::three_founders(1);
  options.length = {};
  options.node.storage = "sqlite:events";
  (void)simulation::run(options, host_counters, [](simulation::cluster& c) {
    (void)time_of_start(c, 1);
    c.run_for(10s);
    c[2].stop();
    c[1].stop();
    c.run_for(90s);
    c[0].stop();

    c[0].start();
    auto reply = c[0].system().ask<Add>(counters["a"]);

    CHECK_FALSE(reply.is_ready_within(member_lease));
  });
}

TEST_CASE("cluster/stopped_members: nodes that have stopped together wait for no lease") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    simulation::options options = support::three_founders(seed);
    options.length = {};
    options.node.storage = "sqlite:events";
    (void)simulation::run(options, host_counters, [](simulation::cluster& c) {
      (void)time_of_start(c, 1);
      c.run_for(10s);

      stop_together(c);

      CHECK(time_of_start(c, 2) < member_lease + 1s);  // the election takes at least a second
    });
  }
}

}  // namespace

}  // namespace stopped_members_test
