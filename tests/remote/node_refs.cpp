// Refs that a node receives from another node than the home of their actor.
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

// The counter runs on node 1. Node 2 looks it up, and node 0 receives the ref from node 2.
struct received_ref {
  actor_ref<Counter> receive() {
    const auto listed = world[2].lookup<Counter>("/user/counter", address_of(1)).wait().value();
    world[2].spawn(directory(listed), "directory");
    const auto listing =
        world[0].lookup<Directory>("/user/directory", address_of(2)).wait().value();
    return world[0].ask<GetCounter>(listing).wait().value();
  }

  cluster_world world{1};
  support::events_of<casty::node_lost> lost{world[0]};
  actor_ref<Counter> home = world[1].spawn(counter(), "counter");
  actor_ref<Counter> ref = receive();
};

TEST_CASE("remote/node: a received ref opens no connection before it is used") {
  received_ref received;
  auto& world = received.world;
  world.cluster.cut(0, 1);
  world.cluster.run_for(duration::seconds(20));
  CHECK(received.lost.events.empty());  // an attempt to connect would have failed

  world.cluster.heal();
  CHECK(world[0].ask<GetCount>(received.ref).wait().value() == 1);
}

TEST_CASE("remote/node: a watch of a received ref connects to the home of the actor") {
  received_ref received;
  auto& world = received.world;
  int terminated_count = 0;
  world[0].spawn(watcher(received.ref, terminated_count));
  world.cluster.run_for(duration::seconds(1));
  CHECK(terminated_count == 0);

  received.home.tell(Halt{});
  world.cluster.run_for(duration::seconds(1));
  CHECK(terminated_count == 1);
}

}  // namespace
