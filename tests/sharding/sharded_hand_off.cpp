// Entities that move between members: their messages arrive in order and at most once.
#include "casty/sharding/sharded.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/sharding/detail/shard_number.hpp"
#include "casty/simulation.hpp"
#include "support/admin_request.hpp"
#include "support/simulated_members.hpp"

namespace hand_off_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;

struct Number {
  std::uint32_t sender;
  std::uint64_t number;
};
struct Ping {
  casty::reply_to<std::string> reply_to;
};
struct Listener : casty::protocol<Number, Ping> {};

constexpr unsigned entities = 12;
#ifdef CASTY_SANITIZED
constexpr std::uint64_t seeds = 1;
#else
constexpr std::uint64_t seeds = 4;
#endif

struct State {
  std::map<unsigned, casty::sharded_ref<Listener>> listeners;
  // The last number from each sender, by entity and start of the sender.
  std::map<std::pair<std::string, std::uint32_t>, std::uint64_t> last;
  std::map<std::uint32_t, std::uint64_t> sent;
  std::uint64_t received = 0;
  bool is_ordered = true;
};

casty::behavior<Listener> listener(const std::string& id, State& state) {
  return behaviors::receive<Listener>(
      [id, &state](const Number& m) {
        std::uint64_t& last = state.last[{id, m.sender}];
        state.is_ordered = state.is_ordered && m.number > last;
        last = m.number;
        ++state.received;
        return behaviors::same;
      },
      [](casty::actor_context<Listener>& ctx, const Ping& m) {
        m.reply_to.tell(casty::node_of(ctx.system()).address());
        return behaviors::same;
      });
}

std::string id_of(unsigned entity) { return "entity" + std::to_string(entity); }

struct Next {};

// Sends numbers to all entities, one after the other.
casty::behavior<Next> sender(std::uint32_t name, const casty::sharded_ref<Listener>& to,
                             State& state, duration interval) {
  return behaviors::setup<Next>([=, &state](casty::actor_context<Next>& ctx) {
    ctx.timers().every("next", Next{}, interval);
    std::vector<casty::entity_ref<Listener>> listeners;
    for (unsigned each = 0; each < entities; ++each) {
      listeners.push_back(to[id_of(each)]);
    }
    return behaviors::receive<Next>([=, &state](Next) {
      const std::uint64_t number = ++state.sent[name];
      listeners[number % entities].tell(Number{name, number});
      return behaviors::same;
    });
  });
}

void spawn(simulation::node& node, State& state, casty::sharding_options options = {}) {
  const casty::sharded_ref<Listener> listeners = node.system().spawn(
      behaviors::sharded([&state](const std::string& id) { return listener(id, state); }, options),
      "listeners");
  state.listeners.insert_or_assign(node.number(), listeners);
  const std::uint32_t name = node.number() * 1000 + node.starts();
  node.system().spawn(sender(name, listeners, state, duration::milliseconds(5)));
}

std::set<std::string> places(simulation::cluster& c, State& state, unsigned asker) {
  std::set<std::string> places;
  for (unsigned each = 0; each < entities; ++each) {
    places.insert(c[asker].system().ask<Ping>(state.listeners.at(asker)[id_of(each)]).get());
  }
  return places;
}

std::uint64_t all_sent(const State& state) {
  std::uint64_t sum = 0;
  for (const auto& [sender, count] : state.sent) {
    sum += count;
  }
  return sum;
}

// Runs a scenario on a cluster of three. A fourth node is down, and can join later.
template <class Scenario>
void on_three_members(const casty::sharding_options& options, const Scenario& scenario) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    (void)simulation::run<State>(
        support::three_founders(seed, 4),
        [&](simulation::node& node, State& state) { spawn(node, state, options); },
        [&](simulation::cluster& c, State& state) {
          c[3].stop();
          c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(10));
          c.run_for(duration::seconds(3));
          scenario(c, state);
        });
  }
}

TEST_CASE("sharding/sharded: a member that joins takes over entities without losing a message") {
  on_three_members({}, [](simulation::cluster& c, State& state) {
    CHECK(places(c, state, 0).size() == 3);

    c[3].start();
    c.eventually(
        "the new member is up", [&] { return support::is_whole(c); }, duration::seconds(10));
    c.run_for(duration::seconds(5));
    CHECK(places(c, state, 1).contains("node3:1"));
    CHECK(state.is_ordered);
    const std::uint64_t sent = all_sent(state);
    c.run_for(duration::seconds(1));
    CHECK(state.received >= sent);
  });
}

TEST_CASE("sharding/sharded: a hand-off delays asks by less than 200 ms") {
  on_three_members({}, [](simulation::cluster& c, State& state) {
    c[3].start();
    duration longest;
    std::size_t replies = 0;
    for (unsigned round = 0; round < 300; ++round) {
      for (unsigned each = 0; each < entities; ++each) {
        const duration begin = c.now();
        c[0].system()
            .ask<Ping>(state.listeners.at(0)[id_of(each)])
            .then([&, begin](const casty::result<std::string>& reply) {
              replies += reply ? 1 : 0;
              longest = std::max(longest, c.now() - begin);
            });
      }
      c.run_for(duration::milliseconds(20));
    }
    c.run_for(duration::seconds(1));
    CHECK(replies == 300 * entities);
    CHECK(longest < duration::milliseconds(200));
    CHECK(places(c, state, 0).contains("node3:1"));
  });
}

struct Relay {
  std::string to;
  casty::reply_to<std::string> reply_to;
};
struct Friend : casty::protocol<Relay> {};

casty::behavior<Friend> helper_for(const casty::entity_ref<Friend>& target) {
  return behaviors::receive<Friend>([target](Relay m) {
    target.tell(std::move(m));
    return behaviors::stopped;
  });
}

// Passes the question on to another entity of the same type, and waits for its reply. It reaches
// entities with the prefix "indirect" through a helper actor.
casty::behavior<Friend> friend_of(const casty::sharded_ref<Friend>* friends) {
  return behaviors::receive<Friend>([friends](casty::actor_context<Friend>& ctx,
                                              Relay m) -> casty::task<casty::behavior<Friend>> {
    if (m.to.empty()) {
      m.reply_to.tell(casty::node_of(ctx.system()).address());
    } else {
      co_await ctx.sleep(duration::milliseconds(20));
      const casty::entity_ref<Friend> target = (*friends)[m.to];
      auto asked = m.to.starts_with("indirect") ? ctx.ask<Relay>(ctx.spawn(helper_for(target)), "")
                                                : ctx.ask<Relay>(target, "");
      m.reply_to.tell(co_await asked);
    }
    co_return behaviors::same;
  });
}

using friends = std::map<unsigned, std::unique_ptr<casty::sharded_ref<Friend>>>;

void spawn_friends(simulation::node& node, friends& refs, std::uint32_t num_shards) {
  auto& own = refs[node.number()];
  const auto make = [&own](const std::string&) { return friend_of(own.get()); };
  own = std::make_unique<casty::sharded_ref<Friend>>(
      node.system().spawn(behaviors::sharded(make, {.num_shards = num_shards}), "friends"));
}

TEST_CASE("sharding/sharded: entities of a moving shard can wait for each other") {
  std::string target;
  SUBCASE("directly") { target = "bob"; }
  SUBCASE("through a helper") { target = "indirect bob"; }
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    (void)simulation::run<friends>(
        support::three_founders(seed),
        [](simulation::node& node, friends& refs) { spawn_friends(node, refs, 1); },
        [&](simulation::cluster& c, friends& refs) {
          c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(10));
          c.run_for(duration::seconds(2));
          const auto ask = [&](unsigned node) {
            return c[node].system().ask<Relay>((*refs.at(node))["alice"], target);
          };
          const std::string owner = ask(0).get();
          const auto leaving = static_cast<unsigned>(owner[4] - '0');
          const unsigned asker = (leaving + 1) % 3;
          std::vector<casty::future<std::string>> asks;
          asks.push_back(ask(asker));
          c.run_for(duration::milliseconds(5));
          c[leaving].stop();
          for (unsigned each = 0; each < 20; ++each) {
            asks.push_back(ask(asker));
            c.run_for(duration::milliseconds(50));
          }
          for (auto& each : asks) {
            CHECK(static_cast<bool>(each.wait()));
          }
          CHECK(ask(asker).get() != owner);
        });
  }
}

constexpr std::uint32_t few_shards = 8;

struct relayed_asks {
  std::size_t failed = 0;
  duration longest = {};
  bool has_reached_new_member = false;
};

// A fourth member joins, so two others hand off a shard at the same time. Meanwhile, all members
// make entities ask each other, 8,000 times per second.
template <class Filter>
relayed_asks relay_during_join(std::uint64_t seed, const std::string& prefix, Filter is_wanted) {
  relayed_asks outcome;
  const auto scenario = [&](simulation::cluster& c, friends& refs) {
    c[3].stop();
    c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(10));
    c.run_for(duration::seconds(3));
    std::minstd_rand random(seed);
    c[3].start();
    for (unsigned step = 0; step < 40'000; ++step) {
      const std::string relay = "relay" + std::to_string(step % 400);
      const std::string target = prefix + std::to_string(random() % 200);
      if (is_wanted(relay, target)) {
        c[step % 3]
            .system()
            .ask<Relay>((*refs.at(step % 3))[relay], target)
            .then([&outcome, &c, begin = c.now()](const casty::result<std::string>& reply) {
              outcome.failed += reply ? 0 : 1;
              outcome.longest = std::max(outcome.longest, c.now() - begin);
              outcome.has_reached_new_member |= reply && *reply == "node3:1";
            });
      }
      c.run_for(std::chrono::microseconds(125));
    }
    c.run_for(duration::seconds(6));
  };
  (void)simulation::run<friends>(
      support::three_founders(seed, 4),
      [](simulation::node& node, friends& refs) { spawn_friends(node, refs, few_shards); },
      scenario);
  return outcome;
}

TEST_CASE("sharding/sharded: asks between entities do not stall a hand-off under load") {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);

    const relayed_asks asks =
        relay_during_join(seed, "target", [](const auto&, const auto&) { return true; });

    CHECK(asks.failed == 0);
    // An ask that was on its way when the shard closed waits for the first phase of decision 52.
    CHECK(asks.longest < duration::milliseconds(400));
    CHECK(asks.has_reached_new_member);
  }
}

TEST_CASE("sharding/sharded: closing shards that block each other fail no ask") {
  const auto is_other_shard = [](const std::string& relay, const std::string& target) {
    return casty::detail::shard_number(relay, few_shards) !=
           casty::detail::shard_number(target, few_shards);
  };
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);

    const relayed_asks asks = relay_during_join(seed, "indirect", is_other_shard);

    CHECK(asks.failed == 0);
    CHECK(asks.has_reached_new_member);
  }
}

TEST_CASE("sharding/sharded: a planned leave fails no ask") {
  on_three_members({}, [](simulation::cluster& c, State& state) {
    std::vector<casty::future<std::string>> asks;
    const auto ask_all = [&] {
      for (unsigned each = 0; each < entities; ++each) {
        asks.push_back(c[0].system().ask<Ping>(state.listeners.at(0)[id_of(each)]));
      }
    };
    ask_all();
    c[2].stop();
    for (unsigned each = 0; each < 100; ++each) {
      ask_all();
      c.run_for(duration::milliseconds(20));
    }
    std::size_t failed = 0;
    for (auto& each : asks) {
      const auto reply = each.wait();
      failed += reply ? 0 : 1;
    }
    CHECK(failed == 0);
    CHECK(state.is_ordered);
  });
}

TEST_CASE("sharding/sharded: entities of a killed member reply again within 10 s") {
  on_three_members({}, [](simulation::cluster& c, State& state) {
    c[1].cut_power();
    const duration begin = c.now();
    for (unsigned each = 0; each < entities; ++each) {
      while (!c[0].system().ask<Ping>(state.listeners.at(0)[id_of(each)]).wait()) {
        REQUIRE(c.now() - begin < duration::seconds(10));
      }
    }
    CHECK(c.now() - begin < duration::seconds(10));
    CHECK(places(c, state, 0) == std::set<std::string>{"node0:1", "node2:1"});
    CHECK(state.is_ordered);
  });
}

TEST_CASE("sharding/sharded: passivation after a moment loses no message") {
  on_three_members({.num_shards = 5, .passivate_after = duration::milliseconds(1)},
                   [](simulation::cluster& c, State& state) {
                     c.run_for(duration::seconds(10));
                     const std::uint64_t sent = all_sent(state);
                     c.run_for(duration::seconds(1));
                     CHECK(state.received >= sent);
                     CHECK(state.is_ordered);
                   });
}

TEST_CASE("sharding/sharded: random faults never reorder or repeat a message, and end") {
  simulation::options options = support::three_founders(1, 5);
  options.length = duration::seconds(30);
  options.faults.every = duration::seconds(3);
  options.faults.longest = duration::seconds(8);
  options.faults.kinds = {simulation::fault_kind::partition, simulation::fault_kind::one_way_cut,
                          simulation::fault_kind::reset,     simulation::fault_kind::pause,
                          simulation::fault_kind::kill,      simulation::fault_kind::power_cut};
  (void)simulation::explore<State>(
      5 * seeds, options, [](simulation::node& node, State& state) { spawn(node, state); },
      [](simulation::cluster& c, State& state) {
        c.always("messages arrive in order and at most once", [&] { return state.is_ordered; });
        c.run();
        c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(90));
        c.run_for(duration::seconds(10));
        for (unsigned each = 0; each < entities; ++each) {
          c.check("all entities reply",
                  static_cast<bool>(c[each % 5]
                                        .system()
                                        .ask<Ping>(state.listeners.at(each % 5)[id_of(each)])
                                        .wait()));
        }
      });
}

// Needs 30 ms for each request, as with a slow journal.
casty::behavior<Listener> slow_listener() {
  return behaviors::receive<Listener>(
      behaviors::ignore<Number>,
      [](casty::actor_context<Listener>& ctx, Ping m) -> casty::task<casty::behavior<Listener>> {
        co_await ctx.sleep(duration::milliseconds(30));
        m.reply_to.tell(casty::node_of(ctx.system()).address());
        co_return behaviors::same;
      });
}

TEST_CASE("sharding/sharded: requests from the owner's own node do not stall a hand-off") {
  const auto spawn_slow = [](simulation::node& node, State& state) {
    state.listeners.insert_or_assign(
        node.number(),
        node.system().spawn(behaviors::sharded([](const std::string&) { return slow_listener(); },
                                               {.num_shards = 1}),
                            "listeners"));
  };
  support::on_formed_clusters<State>(3, spawn_slow, [](simulation::cluster& c, State& state) {
    const auto ask = [&](unsigned node, unsigned entity) {
      return c[node].system().ask<Ping>(state.listeners.at(node)[id_of(entity % entities)]);
    };
    const std::string owner = ask(0, 0).get();
    const auto leaving = static_cast<unsigned>(owner[4] - '0');
    std::vector<casty::future<std::string>> local_asks;

    for (unsigned step = 0; step < 400; ++step) {
      local_asks.push_back(ask(leaving, step));
      if (step == 20) {
        (void)support::admin_request(c, leaving, "leave");
      }
      c.run_for(duration::milliseconds(5));
    }

    CHECK(ask((leaving + 1) % 3, 0).within(duration::milliseconds(100)).get() != owner);
  });
}

}  // namespace hand_off_test
