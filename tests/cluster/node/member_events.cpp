#include "cluster/node/member_events.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/simulated_members.hpp"

namespace {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using support::is_whole;
using texts = std::vector<std::string>;

struct Published {
  std::map<unsigned, texts> of_node;  // since its last start
  texts subscribed;
};

void record(simulation::node& node, Published& published) {
  texts& events = published.of_node[node.number()];
  events.clear();
  casty::event_stream stream = node.system().event_stream();
  stream.subscribe(
      [&](const casty::member_up& up) { events.push_back("up " + up.member.address); });
  stream.subscribe([&](const casty::member_removed& /*event*/) { events.emplace_back("removed"); });
  stream.subscribe(
      [&](const casty::unreachable_member& /*event*/) { events.emplace_back("unreachable"); });
}

template <class Scenario>
void on_members(unsigned nodes, const Scenario& scenario) {
  (void)simulation::run<Published>(support::three_founders(1, nodes), record,
                                   [&](simulation::cluster& c, Published& published) {
                                     c.run_for(duration::seconds(2));
                                     scenario(c, published);
                                   });
}

// The members that are up, as one subscriber counts them.
struct Followed {
  std::set<std::uint64_t> up;
  unsigned mistakes = 0;
};

void follow(casty::clustered_actor_system& node, Followed& followed) {
  node.subscribe_members(
      [&](const casty::member_up& event) {
        followed.mistakes += followed.up.insert(event.member.id).second ? 0U : 1U;
      },
      [&](const casty::member_removed& event) { followed.up.erase(event.member.id); },
      [&](const casty::removed_from_cluster& /*event*/) { followed.up.clear(); });
}

TEST_CASE("cluster/member_events: a late subscriber receives the state, and then the changes") {
  on_members(3, [](simulation::cluster& c, Published& published) {
    texts& events = published.subscribed;
    const auto number = c[0].system().subscribe_members(
        [&](const casty::member_up& up) { events.push_back("up " + up.member.address); },
        [&](const casty::leader_changed& /*event*/) { events.emplace_back("leader"); },
        [&](const casty::member_removed& gone) { events.push_back(gone.member.address); });
    c[2].stop();
    c.run_for(duration::seconds(1));
    c[0].system().event_stream().unsubscribe(number);
    c[2].start();
    c.run_for(duration::seconds(1));

    CHECK(is_whole(c));
    CHECK(events == texts{"up node0:1", "up node1:1", "up node2:1", "leader", "node2:1"});
    CHECK(std::ranges::count(published.of_node[0], "up node1:1") == 1);
  });
}

TEST_CASE("cluster/member_events: subscribers miss and repeat nothing, whenever they begin") {
  using Subscribers = std::map<unsigned, Followed>;
  (void)simulation::run<Subscribers>(
      support::three_founders(1, 4), [](simulation::node& /*node*/, Subscribers& /*all*/) {},
      [](simulation::cluster& c, Subscribers& all) {
        const auto subscribe_for = [&](unsigned count, duration pause) {
          for (unsigned each = 0; each < count; ++each) {
            follow(c[3].system(), all[static_cast<unsigned>(all.size())]);
            c.run_for(pause);
          }
        };
        subscribe_for(200, duration::milliseconds(1));
        c.partition({3});
        subscribe_for(10, duration::seconds(1));
        c.heal();
        subscribe_for(100, duration::milliseconds(50));

        REQUIRE(is_whole(c));
        std::set<std::uint64_t> ids;
        for (const casty::cluster_member& each : c[3].system().members()) {
          ids.insert(each.id);
        }
        CHECK(std::ranges::all_of(all, [&](const auto& each) {
          return each.second.up == ids && each.second.mistakes == 0;
        }));
      });
}

TEST_CASE("cluster/member_events: an actor receives the events that its protocol accepts") {
  on_members(3, [](simulation::cluster& c, Published& published) {
    casty::clustered_actor_system& node = c[1].system();
    node.subscribe_members(
        node.spawn(behaviors::receive<casty::member_up>([&](const casty::member_up& event) {
          published.subscribed.push_back(event.member.address);
          return behaviors::same;
        })));
    c.run_for(duration::milliseconds(100));

    CHECK(published.subscribed == texts{"node0:1", "node1:1", "node2:1"});
  });
}

TEST_CASE("cluster/member_events: a joining node publishes nothing about former members") {
  on_members(5, [](simulation::cluster& c, Published& published) {
    c[3].kill();
    c[4].kill();
    c.eventually("three members", [&] { return is_whole(c); }, duration::seconds(20));
    c[3].start();
    c.eventually("four members", [&] { return is_whole(c); }, duration::seconds(5));

    CHECK(published.of_node[3] == texts{"up node0:1", "up node1:1", "up node2:1", "up node3:1"});
  });
}

TEST_CASE("cluster/member_events: a node that joins an old cluster is never unreachable") {
  on_members(4, [](simulation::cluster& c, Published& published) {
    c[3].stop();
    c.run_for(duration::seconds(15));
    c.always("all are reachable", [&] {
      return std::ranges::all_of(c[0].system().members(), &casty::cluster_member::is_reachable);
    });
    c.inject({.kind = simulation::fault_kind::delay,
              .nodes = {0, 3},
              .amount = duration::milliseconds(60).count()});
    c[3].start();
    c.eventually("four members", [&] { return is_whole(c); }, duration::seconds(5));

    CHECK(std::ranges::count(published.of_node[0], "unreachable") == 0);
  });
}

}  // namespace
