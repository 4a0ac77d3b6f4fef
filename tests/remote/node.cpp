#include "remote/node.hpp"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "net/peer/frame.hpp"
#include "support/cluster_world.hpp"

namespace {

using casty::actor_ref;
using casty::behavior;
using casty::duration;
using casty::errc;
using casty::simulation::address_of;
using support::cluster_world;
namespace behaviors = casty::behaviors;

struct Add {
  std::int64_t number;
};
struct GetSum {
  casty::reply_to<std::int64_t> reply_to;
};
struct Keep {
  casty::reply_to<std::int64_t> reply_to;
};
struct Stop {};
struct Counter;
// Carries a ref, which comes back as the reply.
struct Lend {
  actor_ref<Counter> other;
  casty::reply_to<actor_ref<Counter>> reply_to;
};
struct Counter : casty::protocol<Add, GetSum, Keep, Lend, Stop> {};

}  // namespace

template <>
struct casty::schema<Add> {
  static constexpr bool is_exact = true;
};

namespace {

struct State {
  std::int64_t sum = 0;
  std::vector<casty::reply_to<std::int64_t>> replies = {};
};

behavior<Counter> counter() {
  return behaviors::with_state<Counter>(
      State{},
      [](State& s, const Add& m) {
        s.sum = s.sum * 3 + m.number;  // order matters
        return behaviors::same;
      },
      [](State& s, const GetSum& m) {
        m.reply_to.tell(s.sum);
        return behaviors::same;
      },
      [](State& s, const Keep& m) {
        s.replies.push_back(m.reply_to);
        return behaviors::same;
      },
      [](State&, const Lend& m) {
        m.other.tell(Add{1000});
        m.reply_to.tell(m.other);
        return behaviors::same;
      },
      [](State&, Stop) { return behaviors::stopped; });
}

TEST_CASE("remote/node: an actor of another node can be looked up, told and asked") {
  cluster_world world(1);
  auto& local_node = world[0];
  auto& remote_node = world[1];
  remote_node.spawn(counter(), "counter");
  auto found = local_node.lookup<Counter>("/user/counter", address_of(1)).wait();
  REQUIRE(found.has_value());
  std::int64_t expected = 0;
  for (std::int64_t each = 0; each < 20; ++each) {
    found->tell(Add{each});
    expected = expected * 3 + each;
  }
  CHECK(local_node.ask<GetSum>(*found).wait().value() == expected);
}

TEST_CASE("remote/node: lookups of unknown paths, protocols and nodes fail") {
  cluster_world world(1);
  auto& local_node = world[0];
  auto& remote_node = world[1];
  remote_node.spawn(counter(), "counter");
  CHECK(local_node.lookup<Counter>("/user/nobody", address_of(1)).wait().error() ==
        errc::dead_target);
  CHECK(local_node.lookup<Add>("/user/counter", address_of(1)).wait().error() ==
        errc::schema_mismatch);
  CHECK(local_node.lookup<Counter>("/user/counter", "nobody:1").wait().error() == errc::timeout);
}

TEST_CASE("remote/node: a ref stays equal and valid when it travels between nodes") {
  cluster_world world(1);
  auto& local_node = world[0];
  auto& remote_node = world[1];
  remote_node.spawn(counter(), "counter");
  const auto local_counter = local_node.spawn(counter());
  const auto remote_counter =
      local_node.lookup<Counter>("/user/counter", address_of(1)).wait().value();
  SUBCASE("a ref of this node") {
    CHECK(local_node.ask<Lend>(remote_counter, local_counter).wait().value() == local_counter);
    world.cluster.run_for(duration::seconds(1));
    CHECK(local_node.ask<GetSum>(local_counter).wait().value() == 1000);
  }
  SUBCASE("a ref of the other node") {
    CHECK(local_node.ask<Lend>(remote_counter, remote_counter).wait().value() == remote_counter);
    CHECK(local_node.ask<GetSum>(remote_counter).wait().value() == 1000);
  }
  SUBCASE("a ref of a third node") {
    auto& third = world[2];
    third.spawn(counter(), "third");
    const auto other = local_node.lookup<Counter>("/user/third", address_of(2)).wait().value();
    CHECK(local_node.ask<Lend>(remote_counter, other).wait().value() == other);
    world.cluster.run_for(duration::seconds(1));
    CHECK(local_node.ask<GetSum>(other).wait().value() == 1000);
  }
}

TEST_CASE("remote/node: a lookup at the node itself finds local actors") {
  cluster_world world(1);
  auto& local_node = world[0];
  const auto local_counter = local_node.spawn(counter(), "counter");
  CHECK(local_node.lookup<Counter>("/user/counter", address_of(0)).get() == local_counter);
  CHECK(local_node.lookup<Counter>("/user/nobody", address_of(0)).wait().error() ==
        errc::dead_target);
  CHECK(local_node.lookup<Add>("/user/counter", address_of(0)).wait().error() ==
        errc::schema_mismatch);
}

// Another actor sends the reply.
struct Forward {
  casty::reply_to<std::int64_t> reply_to;
  actor_ref<GetSum> by;
};
behavior<Forward> forwarder() {
  return behaviors::receive<Forward>([](const Forward& m) {
    m.by.tell(GetSum{m.reply_to});
    return behaviors::same;
  });
}

struct GetText {
  std::uint32_t bytes;
  casty::reply_to<std::string> reply_to;
};

TEST_CASE("remote/node: a reply over the frame limit fails its ask, and later replies arrive") {
  cluster_world world(1);
  auto& local_node = world[0];
  auto& remote_node = world[1];
  remote_node.spawn(behaviors::receive<GetText>([](const GetText& m) {
                      m.reply_to.tell(std::string(m.bytes, 'x'));
                      return behaviors::same;
                    }),
                    "texts");
  const auto remote_counter =
      local_node.lookup<GetText>("/user/texts", address_of(1)).wait().value();
  CHECK(local_node.ask<GetText>(remote_counter, casty::net::frame_bytes_max).wait().error() ==
        errc::too_large);
  CHECK(local_node.ask<GetText>(remote_counter, 5U).wait().value() == "xxxxx");
}

TEST_CASE("remote/node: a reply_to can return to the node of its ask") {
  cluster_world world(1);
  auto& local_node = world[0];
  auto& remote_node = world[1];
  remote_node.spawn(forwarder(), "forwarder");
  const auto local_counter = local_node.spawn(counter());
  local_counter.tell(Add{3});
  const auto remote_counter =
      local_node.lookup<Forward>("/user/forwarder", address_of(1)).wait().value();
  CHECK(local_node.ask<Forward>(remote_counter, actor_ref<GetSum>(local_counter)).wait().value() ==
        3);
}

TEST_CASE("remote/node: an ask fails when its reply_to is dropped, or its node is lost") {
  cluster_world world(1);
  auto& local_node = world[0];
  auto& remote_node = world[1];
  remote_node.spawn(counter(), "counter");
  const auto remote_counter =
      local_node.lookup<Counter>("/user/counter", address_of(1)).wait().value();
  support::events_of<casty::node_lost> lost(local_node);
  auto reply = local_node.ask<Keep>(remote_counter).within(duration::seconds(100));
  world.cluster.run_for(duration::seconds(1));
  CHECK(!reply.is_ready_within({}));
  SUBCASE("its actor stops") {
    remote_counter.tell(Stop{});
    CHECK(reply.wait().error() == errc::no_reply);
  }
  SUBCASE("its node is killed") {
    world.cluster[1].kill();
    CHECK(reply.wait().error() == errc::unavailable);
  }
  SUBCASE("its node cannot be reached") {
    world.cluster.cut(0, 1);
    CHECK(reply.wait().error() == errc::unavailable);
    CHECK(lost.events.size() == 1);
  }
}

// The counter as another build of the program knows it.
struct OtherAdd {
  std::int64_t number;
  bool is_doubled = false;
};
struct OtherKeep {
  casty::reply_to<std::int32_t> reply_to;
};
struct OtherCounter : casty::protocol<GetSum, OtherAdd, OtherKeep> {};

}  // namespace

template <>
struct casty::schema<OtherAdd> {
  static constexpr std::string_view name = "Add";
};
template <>
struct casty::schema<OtherKeep> {
  static constexpr std::string_view name = "Keep";
};
template <>
struct casty::schema<OtherCounter> {
  static constexpr std::string_view name = "Counter";
};

namespace {

TEST_CASE("remote/node: a message with another schema is refused, and others are delivered") {
  cluster_world world(1);
  auto& local_node = world[0];
  auto& remote_node = world[1];
  support::events_of<casty::schema_mismatch> local_mismatches(local_node);
  support::events_of<casty::schema_mismatch> remote_mismatches(remote_node);
  const auto local_counter = remote_node.spawn(counter(), "counter");
  local_counter.tell(Add{5});
  const auto remote_counter =
      local_node.lookup<OtherCounter>("/user/counter", address_of(1)).wait().value();
  remote_counter.tell(OtherAdd{1, false});
  remote_counter.tell(OtherAdd{2, false});
  CHECK(local_node.ask<OtherKeep>(remote_counter).wait().error() == errc::schema_mismatch);
  CHECK(local_node.ask<GetSum>(remote_counter).wait().value() == 5);
  REQUIRE(local_mismatches.events.size() == 2);
  REQUIRE(remote_mismatches.events.size() == 2);
  CHECK(local_mismatches.events[0].address == address_of(1));
  CHECK(local_mismatches.events[0].type == "Add");
  CHECK(local_mismatches.events[0].field == "field 2: bool here, nothing there");
  CHECK(remote_mismatches.events[0].field == "field 2: nothing here, bool there");
  CHECK(remote_mismatches.events[0].local == local_mismatches.events[0].remote);
  CHECK(remote_mismatches.events[1].field == "field 1: reply<i64> here, reply<i32> there");
}

struct Watcher : casty::protocol<casty::terminated> {};

behavior<Watcher> watcher(actor_ref<Counter> target, int& terminated_count) {
  return behaviors::setup<Watcher>([=, &terminated_count](casty::actor_context<Watcher>& ctx) {
    ctx.watch(target);
    return behaviors::receive<Watcher>([=, &terminated_count](const casty::terminated& gone) {
      terminated_count += gone.ref == target ? 1 : 100;
      return behaviors::same;
    });
  });
}

TEST_CASE("remote/node: watchers are notified once when a remote actor or its node ends") {
  cluster_world world(1);
  auto& local_node = world[0];
  auto& remote_node = world[1];
  remote_node.spawn(counter(), "counter");
  const auto remote_counter =
      local_node.lookup<Counter>("/user/counter", address_of(1)).wait().value();
  int terminated_count = 0;
  local_node.spawn(watcher(remote_counter, terminated_count));
  world.cluster.run_for(duration::seconds(1));
  CHECK(terminated_count == 0);
  SUBCASE("it stops") { remote_counter.tell(Stop{}); }
  SUBCASE("its node is killed") { world.cluster[1].kill(); }
  SUBCASE("its node restarts") {
    world.cluster[1].kill();
    world.cluster[1].start();
    world[1].spawn(counter(), "counter");
  }
  SUBCASE("its node cannot be reached") { world.cluster.cut(0, 1); }
  world.cluster.run_for(duration::seconds(20));
  CHECK(terminated_count == 1);
  remote_counter.tell(Add{1});
  CHECK(local_node.ask<GetSum>(remote_counter).wait().error() == errc::dead_target);
}

TEST_CASE("remote/node: messages for one incarnation of a node do not reach the next") {
  cluster_world world(1);
  auto& local_node = world[0];
  world[1].spawn(counter(), "counter");
  const auto remote_counter =
      local_node.lookup<Counter>("/user/counter", address_of(1)).wait().value();
  world.cluster[1].kill();
  remote_counter.tell(Add{7});
  world.cluster.run_for(duration::milliseconds(100));
  world.cluster[1].start();
  auto& again = world[1];
  const auto local_counter = again.spawn(counter(), "counter");
  world.cluster.run_for(duration::seconds(10));
  CHECK(again.ask<GetSum>(local_counter).get() == 0);
  const auto found = local_node.lookup<Counter>("/user/counter", address_of(1)).wait();
  CAPTURE(to_string(found.error()));
  REQUIRE(found.has_value());
  CHECK(!(*found == remote_counter));
  CHECK(local_node.ask<GetSum>(*found).wait().value() == 0);
}

TEST_CASE("remote/node: messages arrive once and in order over broken connections") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    cluster_world world(seed);
    auto& local_node = world[0];
    auto& remote_node = world[1];
    remote_node.spawn(counter(), "counter");
    const auto remote_counter =
        local_node.lookup<Counter>("/user/counter", address_of(1)).wait().value();
    std::int64_t expected = 0;
    for (std::int64_t each = 0; each < 30; ++each) {
      remote_counter.tell(Add{each});
      expected = expected * 3 + each;
      if (each % 7 == 3) {
        world.cluster.run_for(
            duration::milliseconds(static_cast<std::int64_t>(world.cluster.below(20))));
        world.cluster.reset(0, 1);
      }
    }
    CHECK(local_node.ask<GetSum>(remote_counter).within(duration::seconds(30)).wait().value() ==
          expected);
  }
}

}  // namespace
