// Actors of other nodes appear with their node and path: in refs, events, errors and the log.
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "remote/node.hpp"
#include "support/cluster_world.hpp"

struct GetBalance {
  casty::reply_to<std::uint64_t> reply_to;
};
struct Note {
  std::uint64_t number;
};
struct GetOwner {
  casty::reply_to<casty::actor_ref<GetBalance>> reply_to;
};

namespace {

using casty::actor_ref;
using casty::duration;
using casty::simulation::address_of;
using support::cluster_world;
namespace behaviors = casty::behaviors;

casty::behavior<GetBalance> silent() {
  using Waiting = std::vector<casty::reply_to<std::uint64_t>>;
  return behaviors::with_state<GetBalance>(Waiting{}, [](Waiting& waiting, const GetBalance& m) {
    waiting.push_back(m.reply_to);
    return behaviors::same;
  });
}

template <class Reply>
std::string error_of(casty::future<Reply> asked) {
  try {
    (void)asked.get();
    return "no error";
  } catch (const casty::error& failure) {
    return failure.what();
  }
}

TEST_CASE("remote/node: errors of asks name the node and path of the actor") {
  cluster_world world(1);
  world[1].spawn(silent(), "account");
  const auto account = world[0].lookup<GetBalance>("/user/account", address_of(1)).wait().value();
  CHECK(account.path().view() == "node1:1/user/account");
  CHECK(error_of(world[0].ask<GetBalance>(account)) ==
        "casty: timeout: GetBalance to node1:1/user/account after 5 s");

  auto asked = world[0].ask<GetBalance>(account).within(duration::seconds(60));
  world.cluster.run_for(duration::milliseconds(10));
  world.cluster[1].kill();
  CHECK(error_of(std::move(asked)) == "casty: unavailable: GetBalance to node1:1/user/account");
  CHECK(error_of(world[0].ask<GetBalance>(account)) ==
        "casty: dead_target: GetBalance to node1:1/user/account");
}

TEST_CASE("remote/node: errors of lookups name the protocol") {
  cluster_world world(1);
  CHECK(error_of(world[0].lookup<GetBalance>("/user/account", address_of(1))) ==
        "casty: dead_target: lookup of GetBalance at /user/account on node1:1");
  CHECK(error_of(world[0].lookup<GetBalance>("/user/account", "node1:2")) ==
        "casty: timeout: lookup of GetBalance at /user/account on node1:2 after 5 s: connection "
        "refused");
}

TEST_CASE("remote/node: a received ref has the node and path of its actor") {
  cluster_world world(1);
  const auto account = world[1].spawn(silent(), "account");
  const auto owner = [](const actor_ref<GetBalance>& known) {
    return behaviors::receive<GetOwner>([known](const GetOwner& m) {
      m.reply_to.tell(known);
      return behaviors::same;
    });
  };
  const auto received = [&](unsigned from, unsigned to) {
    const auto known = world[to].lookup<GetOwner>("/user/owner", address_of(from)).wait().value();
    return world[to].ask<GetOwner>(known).wait().value();
  };

  world[1].spawn(owner(account), "owner");
  const auto second = received(1, 2);
  CHECK(second.path().view() == "node1:1/user/account");
  world[2].spawn(owner(second), "owner");
  CHECK(received(2, 0).path().view() == "node1:1/user/account");
}

casty::behavior<Note> counter(std::uint64_t& count) {
  return behaviors::receive<Note>([&count](const Note&) {
    ++count;
    return behaviors::same;
  });
}

// A topic that publishes as many notes as it is told.
casty::behavior<Note> topic(const std::vector<actor_ref<Note>>& subscribers) {
  return behaviors::receive<Note>([subscribers](const Note& m) {
    for (std::uint64_t number = 0; number < m.number; ++number) {
      for (const auto& each : subscribers) {
        each.tell(Note{number});
      }
    }
    return behaviors::same;
  });
}

TEST_CASE("remote/node: a paused node does not stop a topic with a subscriber there") {
  constexpr std::uint64_t burst = 100'000;  // more than the capacity of a proxy
  cluster_world world(1);
  std::uint64_t remote_count = 0;
  std::uint64_t local_count = 0;
  world[1].spawn(counter(remote_count), "remote");
  const auto remote = world[0].lookup<Note>("/user/remote", address_of(1)).wait().value();
  const auto source = world[0].spawn(topic({remote, world[0].spawn(counter(local_count))}));

  world.cluster[1].pause();
  source.tell(Note{burst});
  source.tell(Note{1});
  REQUIRE(world.cluster.run_until([&] { return local_count == burst + 1; }, duration::seconds(1)));
  world.cluster[1].resume();
  world.cluster.run_for(duration::seconds(1));

  CHECK(remote_count == burst + 1);
}

}  // namespace
