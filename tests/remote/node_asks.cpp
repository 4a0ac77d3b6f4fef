// Asks, lookups and watches that cannot succeed fail at once, and no others fail.
#include <cstdint>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "net/peer/frame.hpp"
#include "remote/node.hpp"
#include "support/cluster_world.hpp"

namespace {

using casty::actor_ref;
using casty::duration;
using casty::errc;
using casty::simulation::address_of;
using support::cluster_world;
namespace behaviors = casty::behaviors;

struct Unreadable {
  std::int64_t number = 0;
  template <class Archive>
  void save(Archive& archive) const {
    archive(number);
  }
  template <class Archive>
  void load(Archive&) {
    throw std::runtime_error("unreadable");
  }
};

struct Store {
  std::string text;
  casty::reply_to<std::uint64_t> reply_to;
};
struct Append {
  std::string text;
};
struct Decode {
  Unreadable field;
  casty::reply_to<std::uint64_t> reply_to;
};
struct Keep {
  casty::reply_to<std::uint64_t> reply_to;
};
struct Quit {};
struct Text;
// Appends to another text.
struct Forward {
  actor_ref<Text> to;
};
struct Text : casty::protocol<Store, Append, Decode, Keep, Forward, Quit> {};

struct State {
  std::uint64_t size = 0;
  std::vector<casty::reply_to<std::uint64_t>> replies = {};
};

casty::behavior<Text> text() {
  return behaviors::with_state<Text>(
      State{},
      [](State& state, const Store& m) {
        state.size += m.text.size();
        m.reply_to.tell(state.size);
        return behaviors::same;
      },
      [](State& state, const Append& m) {
        state.size += m.text.size();
        return behaviors::same;
      },
      [](State&, const Decode& m) {
        m.reply_to.tell(0);
        return behaviors::same;
      },
      [](State& state, const Keep& m) {
        state.replies.push_back(m.reply_to);
        return behaviors::same;
      },
      [](State&, const Forward& m) {
        m.to.tell(Append{"forwarded"});
        return behaviors::same;
      },
      [](State&, Quit) { return behaviors::stopped; });
}

actor_ref<Text> text_of(cluster_world& world, unsigned from, unsigned node) {
  return world[from].lookup<Text>("/user/text", address_of(node)).wait().value();
}

std::string too_long() { return std::string(casty::net::frame_bytes_max, 'x'); }

TEST_CASE("remote/node: an ask that cannot be delivered fails at once, with the reason") {
  cluster_world world(1);
  auto& home = world[0];
  const auto target = world[1].spawn(text(), "text");
  const auto remote_text = text_of(world, 0, 1);
  const duration begin = world.cluster.now();

  SUBCASE("its actor has just stopped") {
    world.cluster.hold(1, 0);
    target.tell(Quit{});
    world.cluster.run_for(duration::milliseconds(100));
    auto asked = home.ask<Store>(remote_text, std::string("a"));
    world.cluster.run_for(duration::milliseconds(100));
    world.cluster.release(1, 0);
    CHECK(asked.wait().error() == errc::dead_target);
  }
  SUBCASE("its request is over the limit") {
    CHECK(home.ask<Store>(remote_text, too_long()).wait().error() == errc::too_large);
    CHECK(home.ask<Store>(remote_text, std::string("a")).wait().value() == 1);
  }
  SUBCASE("its request cannot be read") {
    CHECK(home.ask<Decode>(remote_text, Unreadable{1}).wait().error() == errc::no_reply);
  }
  CHECK(world.cluster.now() - begin < duration::seconds(1));
}

TEST_CASE("remote/node: a message over the limit is a dead letter") {
  cluster_world world(1);
  auto& home = world[0];
  world[1].spawn(text(), "text");
  const auto remote_text = text_of(world, 0, 1);
  support::events_of<casty::dead_letter> dead(home);

  remote_text.tell(Append{too_long()});
  remote_text.tell(Append{"a"});

  CHECK(home.ask<Store>(remote_text, std::string("b")).wait().value() == 2);
  REQUIRE(dead.events.size() == 1);
  CHECK(dead.events[0].reason == casty::dead_letter_reason::failed);
}

// Four requests fill the link, and others wait on their own node when the actor stops.
TEST_CASE("remote/node: asks that wait for capacity fail when their actor stops") {
  cluster_world world(1);
  auto& home = world[0];
  const auto target = world[1].spawn(text(), "text");
  const auto remote_text = text_of(world, 0, 1);
  world.cluster.hold(0, 1);
  std::vector<casty::future<std::uint64_t>> asked;
  for (int each = 0; each < 10; ++each) {
    asked.push_back(
        home.ask<Store>(remote_text, std::string(15U << 20, 'x')).within(duration::seconds(99)));
  }
  world.cluster.run_for(duration::seconds(1));

  target.tell(Quit{});
  world.cluster.run_for(duration::seconds(1));
  world.cluster.release(0, 1);
  world.cluster.run_for(duration::seconds(5));

  for (auto& each : asked) {
    REQUIRE(each.is_ready_within({}));
    CHECK(each.wait().error() == errc::dead_target);
  }
}

TEST_CASE("remote/node: the next incarnation of a node replies to a lookup") {
  cluster_world world(1);
  auto& home = world[0];
  world[1].spawn(text(), "text");
  const auto old_ref = text_of(world, 0, 1);
  const auto restart = [&world] {
    world.cluster[1].kill();
    world.cluster[1].start();
    world[1].spawn(text(), "text");
  };
  const auto lookup = [&home] { return home.lookup<Text>("/user/text", address_of(1)); };

  SUBCASE("it is made right after the restart") {
    restart();
    const auto found = lookup().wait();
    REQUIRE(found.has_value());
    CHECK(!(*found == old_ref));
  }
  SUBCASE("it is made while the node is down") {
    world.cluster[1].kill();
    auto found = lookup();
    world.cluster.run_for(duration::seconds(1));
    world.cluster[1].start();
    world[1].spawn(text(), "text");
    CHECK(found.wait().has_value());
  }
  SUBCASE("the node was killed before its reply has left") {
    world.cluster.hold(1, 0);
    auto found = lookup();
    world.cluster.run_for(duration::milliseconds(100));
    restart();
    world.cluster.release(1, 0);
    CHECK(found.wait().has_value());
  }
}

TEST_CASE("remote/node: a restarted node is found at once, however long it was down") {
  for (int tenths = 0; tenths < 80; ++tenths) {
    CAPTURE(tenths);
    cluster_world world(1);
    world[1].spawn(text(), "text");
    (void)text_of(world, 0, 1);
    world.cluster[1].kill();
    world.cluster.run_for(duration::milliseconds(100 * tenths));
    world.cluster[1].start();
    world[1].spawn(text(), "text");
    const auto found = world[0].lookup<Text>("/user/text", address_of(1)).wait();
    CAPTURE(to_string(found.error()));
    CHECK(found.has_value());
  }
}

TEST_CASE("remote/node: a message to the next incarnation survives the end of the last") {
  cluster_world world(1);
  world[0].spawn(text(), "text");
  world[1].spawn(text(), "text");
  (void)text_of(world, 0, 1);
  const auto first = text_of(world, 2, 0);
  world.cluster[1].kill();
  world.cluster[1].start();
  const auto restarted = world[1].spawn(text(), "text");

  // The first node learns of the next incarnation from the third node.
  first.tell(Forward{text_of(world, 2, 1)});
  world.cluster.run_for(duration::seconds(10));

  CHECK(world[1].ask<Store>(restarted, std::string()).wait().value() == 9);
}

struct Watcher : casty::protocol<casty::terminated> {};

casty::behavior<Watcher> watcher(const actor_ref<Text>& target, int& terminated_count) {
  return behaviors::setup<Watcher>([target, &terminated_count](casty::actor_context<Watcher>& ctx) {
    ctx.watch(target);
    return behaviors::receive<Watcher>([&terminated_count](const casty::terminated&) {
      ++terminated_count;
      return behaviors::same;
    });
  });
}

// Its peer has declared it lost in the meantime.
TEST_CASE("remote/node: asks and watches of a node end after it was paused") {
  cluster_world world(1);
  auto& home = world[0];
  world[1].spawn(text(), "text");
  const auto remote_text = text_of(world, 0, 1);
  int terminated_count = 0;
  home.spawn(watcher(remote_text, terminated_count));
  auto reply = home.ask<Keep>(remote_text).within(duration::seconds(99));
  world.cluster.run_for(duration::seconds(1));

  world.cluster[0].pause();
  world.cluster.run_for(duration::seconds(15));
  world.cluster[0].resume();
  world.cluster.run_for(duration::seconds(10));

  CHECK(terminated_count == 1);
  REQUIRE(reply.is_ready_within({}));
  CHECK(reply.wait().error() == errc::unavailable);
  CHECK(home.ask<Store>(text_of(world, 0, 1), std::string("a")).wait().value() == 1);
}

}  // namespace
