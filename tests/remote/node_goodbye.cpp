// Nodes that terminate in order: their peers need no timeout to learn it.
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "remote/node.hpp"
#include "support/cluster_world.hpp"

namespace {

using casty::actor_ref;
using casty::duration;
using casty::errc;
using casty::simulation::address_of;
using support::cluster_world;
namespace behaviors = casty::behaviors;

struct GetCount {
  casty::reply_to<std::uint64_t> reply_to;
};
// Its reply never comes.
struct Wait {
  casty::reply_to<std::uint64_t> reply_to;
};
struct Counter : casty::protocol<GetCount, Wait> {};
struct Watcher : casty::protocol<casty::terminated> {};

using Waiting = std::vector<casty::reply_to<std::uint64_t>>;

casty::behavior<Counter> counter() {
  return behaviors::with_state<Counter>(
      Waiting{},
      [](Waiting& waiting, const GetCount& m) {
        m.reply_to.tell(waiting.size());
        return behaviors::same;
      },
      [](Waiting& waiting, const Wait& m) {
        waiting.push_back(m.reply_to);
        return behaviors::same;
      });
}

constexpr duration notice_max = duration::milliseconds(100);

/// Node 0 watches the counter of node 1.
struct watched_counter {
  watched_counter() {
    world[1].spawn(counter(), "counter");
    remote_counter = lookup().wait().value();
    world[0].spawn(behaviors::setup<Watcher>([this](casty::actor_context<Watcher>& ctx) {
      ctx.watch(*remote_counter);
      return behaviors::receive<Watcher>([this](const casty::terminated&) {
        notices.push_back(world.cluster.now());
        return behaviors::same;
      });
    }));
    world.cluster.run_for(duration::seconds(1));
  }

  [[nodiscard]] casty::future<actor_ref<Counter>> lookup() const {
    return world[0].lookup<Counter>("/user/counter", address_of(1));
  }
  [[nodiscard]] casty::future<std::uint64_t> ask(const actor_ref<Counter>& target) const {
    return world[0].ask<GetCount>(target).within(duration::seconds(30));
  }

  cluster_world world{1};
  support::events_of<casty::node_lost> lost{world[0]};
  std::optional<actor_ref<Counter>> remote_counter;
  std::vector<duration> notices;  // when `terminated` arrived
};

TEST_CASE("remote/node: watchers are notified within 100 ms when a node terminates in order") {
  watched_counter shared;
  auto& world = shared.world;
  auto asked = world[0].ask<Wait>(*shared.remote_counter).within(duration::seconds(30));
  world.cluster.run_for(duration::milliseconds(10));
  const duration begin = world.cluster.now();

  world.cluster[1].stop();
  world.cluster.run_for(notice_max);

  REQUIRE(shared.notices.size() == 1);
  CHECK(shared.notices[0] - begin < notice_max);
  CHECK(asked.is_ready_within({}));
  CHECK(shared.lost.events.size() == 1);
  world.cluster.run_for(duration::seconds(30));
  CHECK(shared.notices.size() == 1);
  CHECK(shared.lost.events.size() == 1);
}

TEST_CASE("remote/node: asks of a node that has terminated in order fail at once") {
  watched_counter shared;
  auto& world = shared.world;
  world.cluster[1].stop();
  world.cluster.run_for(notice_max);
  const duration begin = world.cluster.now();

  CHECK(shared.ask(*shared.remote_counter).wait().error() == errc::dead_target);
  CHECK(world.cluster.now() - begin < notice_max);

  world.cluster[1].start();
  world[1].spawn(counter(), "counter");
  const auto next = shared.lookup().wait().value();
  CHECK(shared.ask(next).wait().value() == 0);
  CHECK(shared.ask(*shared.remote_counter).wait().error() == errc::dead_target);
  world.cluster.run_for(duration::seconds(30));
  CHECK(shared.ask(next).wait().value() == 0);
  CHECK(shared.lost.events.size() == 1);
}

// The link delays the goodbye, so that asks leave after the node has terminated.
TEST_CASE("remote/node: asks on their way to a node that terminates fail with its goodbye") {
  watched_counter shared;
  auto& world = shared.world;
  world.cluster.hold(0, 1);
  auto asked = shared.ask(*shared.remote_counter);
  world.cluster.run_for(duration::milliseconds(10));

  world.cluster[1].stop();
  world.cluster.run_for(notice_max);

  CHECK(asked.is_ready_within({}));
  CHECK(asked.wait().error() == errc::unavailable);
}

TEST_CASE("remote/node: a lookup waits for the next start of a node that has terminated") {
  watched_counter shared;
  auto& world = shared.world;
  world.cluster[1].stop();
  world.cluster.run_for(notice_max);

  auto found = shared.lookup();
  world.cluster.run_for(duration::seconds(2));
  world.cluster[1].start();
  world[1].spawn(counter(), "counter");

  CHECK(shared.ask(found.wait().value()).wait().value() == 0);
}

TEST_CASE("remote/node: a node that terminates does not wait for nodes that are gone") {
  watched_counter shared;
  auto& world = shared.world;
  world.cluster[0].kill();
  world.cluster.run_for(duration::seconds(1));
  const duration begin = world.cluster.now();

  world.cluster[1].stop();

  CHECK(world.cluster.now() - begin < notice_max);
}

}  // namespace
