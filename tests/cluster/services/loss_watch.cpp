#include "cluster/services/loss_watch.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/testkit/test_system.hpp"
#include "simulation/transport.hpp"
#include "support/copied_state.hpp"
#include "support/fake_replicas.hpp"
#include "support/recording_service_host.hpp"

namespace {

using casty::duration;
using support::fake_replicas;
namespace simulation = casty::simulation;

TEST_CASE("cluster/services/loss_watch: the leader names shards without a store once a minute") {
  support::recorded_log log;
  const simulation::options options = log.with(support::three_founders(1, 5));
  support::on_fake_replicas(options, [&](simulation::cluster& c, fake_replicas& run) {
    const auto set = run.view(0).shards[0].copies.in_sync;
    for (const std::uint64_t store : set) {
      c[static_cast<unsigned>(store - 100)].kill();
    }
    unsigned survivor = 0;
    while (!c[survivor].is_up()) {
      ++survivor;
    }

    c.run_for(duration::seconds(100));

    CHECK(log.count("replicated shards wait for their stores") == 2);
    const std::string& obstacle = run.nodes[survivor]->obstacle;
    CHECK(support::has_part(obstacle, c[static_cast<unsigned>(set[0] - 100)].address()));
    CHECK(support::has_part(obstacle, "casty cluster recover accounts"));
    CHECK(obstacle.find("start these nodes") < obstacle.find("casty cluster recover"));
    CHECK(run.lost.empty());
  });
}

TEST_CASE("cluster/services/loss_watch: each member publishes a loss once, and no earlier loss") {
  support::copied_state cluster(2);
  cluster.open_all();
  cluster.apply(1, casty::cluster::recover_shards{"accounts", {{0, 0}}});
  const std::uint64_t self = cluster.join("node3:1");
  std::vector<std::string> lines;
  casty::testkit::test_system system(
      1, {.log = casty::log_level::error,
          .log_to = [&](const casty::log_line& line) { lines.emplace_back(line.text); }});
  simulation::world world{1};
  simulation::fabric fabric{world};
  simulation::simulated_transport network{fabric, "node3:1"};
  support::recording_service_host host;
  std::vector<std::uint32_t> lost;
  const casty::cluster::node_copies copies(system.log(), network, host, "zone");
  casty::cluster::loss_watch watch(system.log(), network, host, copies, system.event_stream());
  system.event_stream().subscribe(
      [&](const casty::shard_lost& event) { lost.push_back(event.shard); });

  cluster.apply(1, casty::cluster::recover_shards{"accounts", {{1, 0}, {3, 0}}});
  watch.state_changed(cluster.state(), self);
  cluster.open(self, 103);
  watch.state_changed(cluster.state(), self);
  system.drain();

  CHECK(lost == std::vector<std::uint32_t>{1, 3});
  CHECK(lines.size() == 1);
}

}  // namespace
