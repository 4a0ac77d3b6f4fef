#include "cluster/services/node_copies.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <variant>

#include <doctest/doctest.h>

#include "simulation/transport.hpp"
#include "support/copied_state.hpp"
#include "support/fake_replicas.hpp"
#include "support/recording_service_host.hpp"

namespace {

using namespace casty::cluster;
using casty::duration;
using support::fake_replicas;
using support::has_part;
using support::on_fake_replicas;
using support::three_founders;
namespace simulation = casty::simulation;

struct SilentObserver final : copy_observer {
  void view_changed(std::shared_ptr<const copy_view> /*view*/) override {}
  void proposal_ended(std::uint64_t /*token*/) override {}
  void backup(const std::string& /*path*/, std::function<void(std::string)> /*done*/) override {}
};

std::ptrdiff_t owned_by(const copy_view& view, member_id member) {
  return std::ranges::count(view.shards, member, &shard_copies::owner);
}

TEST_CASE("cluster/services/node_copies: all nodes get the stores and sets, before their shards") {
  on_fake_replicas(three_founders(1), [](simulation::cluster& c, fake_replicas& run) {
    for (unsigned node = 0; node < 3; ++node) {
      const copy_view& view = run.view(node);
      CHECK(view.shards == run.view(0).shards);
      CHECK(view.version == run.view(0).version);
      CHECK(view.index >= view.shards.at(0).copies.version);
      CHECK(run.nodes[node]->copies().view_of("accounts").get() == &view);
      CHECK(run.nodes[node]->copies().view_of("orders") == nullptr);
      CHECK(view.rules == replication_rules{.replicas = 1});
      CHECK(view.lag_max == duration::seconds(1));
      CHECK(view.users.at(view.self) == c[node].address());
      CHECK(view.stores.at(node).member == view.self);
      CHECK(c[node].address().starts_with(view.stores.at(node).zone + ":"));
      CHECK(run.nodes[node]->owners_before_view == 0);
      CHECK(run.nodes[node]->obstacle.empty());
    }
  });
}

TEST_CASE("cluster/services/node_copies: members that start and join open their stores") {
  on_fake_replicas(three_founders(1, 5), [](simulation::cluster& c, fake_replicas& run) {
    c[4].stop();
    c[4].start();
    c.run_for(duration::seconds(10));

    CHECK(run.view(0).stores.size() == 5);
  });
}

TEST_CASE(
    "cluster/services/node_copies: a store opens before the records of other members arrive") {
  simulation::world world{1};
  simulation::fabric fabric{world};
  simulation::simulated_transport network{fabric, "node1:1"};
  const support::copied_state cluster(2);
  support::recording_service_host host;
  host.agreed = &cluster.state();
  host.member = 1;
  node_copies copies(casty::logger(nullptr), network, host, "zone");
  copies.open("accounts", "", std::make_shared<SilentObserver>());

  copies.open_store("accounts", {.id = 101});
  world.run_for(duration::seconds(1));

  REQUIRE(host.proposed.size() == 1);
  CHECK(std::get<open_store>(host.proposed[0].wanted).id == 101);
}

TEST_CASE("cluster/services/node_copies: the zone and the profile of a node reach the view") {
  simulation::options options = three_founders(1);
  options.node.zone = "rack-7";
  options.node.profile = casty::cluster_profile::fast;
  on_fake_replicas(options, [](simulation::cluster& /*c*/, fake_replicas& run) {
    CHECK(run.view(0).stores.at(1).zone == "rack-7");
    CHECK(run.view(0).lag_max == duration::milliseconds(300));
  });
}

TEST_CASE("cluster/services/node_copies: an owner is tentative until its shard has a set") {
  on_fake_replicas(three_founders(1), [](simulation::cluster& /*c*/, fake_replicas& run) {
    const auto& owners = run.nodes[0]->owners.at(0);
    REQUIRE(owners.size() >= 2);
    CHECK(owners[0].is_tentative);
    CHECK(!owners[1].is_tentative);
    CHECK(owners[1].epoch == owners[0].epoch);
  });
}

TEST_CASE("cluster/services/node_copies: commands about other things cause no view") {
  on_fake_replicas(three_founders(1), [](simulation::cluster& c, fake_replicas& run) {
    const std::size_t views = run.nodes[0]->views;

    (void)c[0].system().barrier("phase", 1).get();

    CHECK(run.nodes[0]->views == views);
  });
}

TEST_CASE("cluster/services/node_copies: a closed store hands off its shards, and can return") {
  on_fake_replicas(three_founders(1), [](simulation::cluster& c, fake_replicas& run) {
    copy_directory& directory = run.nodes[1]->copies();
    REQUIRE(owned_by(run.view(0), run.view(1).self) != 0);

    directory.close_store("accounts");
    directory.report("accounts", {.store_problem = "the disk is full"});
    c.run_for(duration::seconds(2));

    CHECK(run.shards_on(0, {100, 102}).size() == fake_replicas::num_shards);
    CHECK(run.view(0).users_without_store == 1);
    CHECK(run.nodes[0]->obstacle ==
          "the store on " + c[1].address() + " is closed: the disk is full");

    directory.open_store("accounts", run.stores[1]);
    directory.report("accounts", {});
    c.run_for(duration::seconds(3));

    CHECK(owned_by(run.view(0), run.view(1).self) != 0);
    CHECK(run.nodes[0]->obstacle.empty());
  });
}

TEST_CASE("cluster/services/node_copies: a store is opened again when its node rejoins") {
  on_fake_replicas(three_founders(1), [](simulation::cluster& c, fake_replicas& run) {
    const member_id former = run.view(2).self;
    c.partition({2});
    c.run_for(duration::seconds(15));
    CHECK(run.view(0).stores.size() == 2);

    c.heal();
    c.eventually(
        "an empty view", [&] { return run.view(2) == copy_view(); }, duration::seconds(20));
    c.eventually(
        "three stores", [&] { return run.view(0).stores.size() == 3; }, duration::seconds(20));

    CHECK(run.view(0).stores[2].member > former);
  });
}

TEST_CASE(
    "cluster/services/node_copies: a refused store is logged once, and opened when it can be") {
  support::recorded_log log;
  on_fake_replicas(log.with(three_founders(1, 4)), [&](simulation::cluster& c, fake_replicas& run) {
    run.stores[3].id = 102;
    c[3].kill();
    c[3].start();
    c.run_for(duration::seconds(10));

    CHECK(log.count("this node cannot use its store") == 1);
    CHECK(has_part(run.nodes[3]->obstacle, c[2].address() + " has a store with the same id"));

    c[2].stop();
    c.run_for(duration::seconds(10));

    CHECK(run.view(0).stores.at(2).address == c[3].address());
    CHECK(run.nodes[3]->obstacle.empty());
  });
}

TEST_CASE("cluster/services/node_copies: the reason why a shard waits reaches all nodes") {
  on_fake_replicas(three_founders(1), [](simulation::cluster& c, fake_replicas& run) {
    const auto owned =
        std::ranges::find(run.view(1).shards, run.view(1).self, &shard_copies::owner);
    const auto shard = static_cast<std::uint32_t>(owned - run.view(1).shards.begin());

    run.nodes[1]->copies().report("accounts", {.shards = {{shard, "it needs 2 copies"}}});
    c.run_for(duration::seconds(2));

    for (unsigned node = 0; node < 3; ++node) {
      CHECK(run.nodes[node]->obstacle ==
            "shard " + std::to_string(shard) + " waits: it needs 2 copies");
    }
  });
}

}  // namespace
