// Lost nodes that live on: what both nodes agree on after the link has healed.
#include <cstdint>

#include <doctest/doctest.h>

#include "remote/node.hpp"
#include "support/cluster_world.hpp"
#include "support/remote_counter.hpp"

namespace {

using casty::actor_ref;
using casty::duration;
using casty::simulation::address_of;
using namespace support;

/// Node 1 has a counter, and nodes 0 and 2 have looked it up.
struct shared_counter {
  shared_counter() {
    (void)lookup(0);
    (void)lookup(2);
    world.cluster.run_for(duration::seconds(1));
  }

  [[nodiscard]] actor_ref<Counter> lookup(unsigned node) {
    return world[node].lookup<Counter>("/user/counter", address_of(1)).wait().value();
  }
  /// Node 0 receives a ref to the counter from node 2.
  [[nodiscard]] actor_ref<Counter> receive_and_watch() {
    world[2].spawn(directory(lookup(2)), "directory");
    const auto listing =
        world[0].lookup<Directory>("/user/directory", address_of(2)).wait().value();
    const auto received = world[0].ask<GetCounter>(listing).wait().value();
    world[0].spawn(watcher(received, terminated_count));
    return received;
  }

  cluster_world world{1};
  support::events_of<casty::node_lost> lost_by_first{world[0]};
  support::events_of<casty::node_lost> lost_by_second{world[1]};
  actor_ref<Counter> counter_there = world[1].spawn(counter(), "counter");
  int terminated_count = 0;
};

TEST_CASE("remote/node: a ref received after a partition has healed stays valid") {
  shared_counter shared;
  auto& world = shared.world;
  world.cluster.cut(0, 1);
  world.cluster.run_for(duration::seconds(20));
  world.cluster.heal();
  world.cluster.run_for(duration::seconds(20));
  REQUIRE(shared.lost_by_first.events.size() == 1);
  REQUIRE(shared.lost_by_second.events.size() == 1);

  const auto received = shared.receive_and_watch();
  CHECK(world[0].ask<GetCount>(received).wait().value() == 1);
  world.cluster.run_for(duration::seconds(20));
  CHECK(world[0].ask<GetCount>(received).wait().value() == 2);
  CHECK(shared.terminated_count == 0);
  CHECK(shared.lost_by_first.events.size() == 1);
  CHECK(shared.lost_by_second.events.size() == 1);

  shared.counter_there.tell(Halt{});
  world.cluster.run_for(duration::seconds(1));
  CHECK(shared.terminated_count == 1);
}

// Node 1 was paused, and meets node 2 again before node 0.
TEST_CASE("remote/node: a ref received from a third node before the link has healed is watched") {
  shared_counter shared;
  auto& world = shared.world;
  world.cluster[1].pause();
  world.cluster.run_for(duration::seconds(15));
  world.cluster.cut(0, 1);
  world.cluster[1].resume();
  world.cluster.run_for(duration::milliseconds(500));
  REQUIRE(shared.lost_by_first.events.size() == 1);
  REQUIRE(shared.lost_by_second.events.size() == 1);

  const auto received = shared.receive_and_watch();
  world.cluster.run_for(duration::milliseconds(200));
  world.cluster.heal();
  world.cluster.run_for(duration::seconds(20));
  CHECK(world[0].ask<GetCount>(received).wait().value() == 1);
  CHECK(shared.terminated_count == 0);
  CHECK(shared.lost_by_first.events.size() == 1);
  CHECK(shared.lost_by_second.events.size() == 2);

  shared.counter_there.tell(Halt{});
  world.cluster.run_for(duration::seconds(1));
  CHECK(shared.terminated_count == 1);
}

TEST_CASE("remote/node: a dead node is lost once, also with a pending lookup") {
  cluster_world world(1);
  const support::events_of<casty::node_lost> lost(world[0]);
  world[1].spawn(counter(), "counter");
  (void)world[0].lookup<Counter>("/user/counter", address_of(1)).wait().value();

  world.cluster[1].kill();
  world.cluster.run_for(duration::seconds(3));
  auto found = world[0].lookup<Counter>("/user/counter", address_of(1));
  world.cluster.run_for(duration::seconds(60));

  CHECK(found.wait().error() == casty::errc::unavailable);
  CHECK(lost.events.size() == 1);
}

}  // namespace
