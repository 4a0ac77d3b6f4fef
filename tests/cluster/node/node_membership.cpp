#include "cluster/node/node_membership.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/simulated_members.hpp"

namespace {

using casty::cluster_member;
using casty::duration;
using support::is_whole;
using support::three_founders;
namespace simulation = casty::simulation;

// The events that the nodes publish, over all their incarnations.
struct Events {
  std::array<std::vector<std::string>, 4> of_node;

  void add(unsigned node, const std::string& text) { of_node.at(node).push_back(text); }
  [[nodiscard]] std::ptrdiff_t count(unsigned node, const std::string& text) const {
    return std::ranges::count(of_node.at(node), text);
  }
};

void subscribe(simulation::node& node, Events& events) {
  casty::event_stream stream = node.system().event_stream();
  const unsigned number = node.number();
  const auto report = [&events, number](const std::string& text) {
    return [&events, number, text](const auto& event) {
      events.add(number, text + " " + event.member.address);
    };
  };
  stream.subscribe([said = report("up")](const casty::member_up& event) { said(event); });
  stream.subscribe([said = report("left")](const casty::member_left& event) { said(event); });
  stream.subscribe([said = report("removed")](const casty::member_removed& event) { said(event); });
  stream.subscribe(
      [said = report("unreachable")](const casty::unreachable_member& event) { said(event); });
  stream.subscribe([&events, number](const casty::lease_lapsed&) { events.add(number, "lapsed"); });
  stream.subscribe(
      [&events, number](const casty::removed_from_cluster&) { events.add(number, "out"); });
}

std::uint64_t id_of(simulation::cluster& c, unsigned node) {
  for (const cluster_member& each : c[node].system().members()) {
    if (each.address == c[node].address()) {
      return each.id;
    }
  }
  return 0;
}

template <class Scenario>
void on_formed_clusters(unsigned nodes, const Scenario& scenario) {
  support::on_formed_clusters<Events>(nodes, subscribe, scenario);
}

TEST_CASE("cluster/node_membership: three nodes form one cluster within 2 s") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    (void)simulation::run<Events>(
        three_founders(seed), subscribe, [](simulation::cluster& c, Events& events) {
          c.eventually("one cluster", [&] { return is_whole(c); }, duration::seconds(2));

          const std::vector<cluster_member> members = c[0].system().members();
          CHECK(members[1].address == simulation::address_of(1));
          CHECK(members[1].roles == std::vector<std::string>{"worker"});
          CHECK(events.count(2, "up node0:1") == 1);
        });
  }
}

TEST_CASE("cluster/node_membership: a killed node is removed, and returns as a new member") {
  on_formed_clusters(3, [](simulation::cluster& c, const Events& events) {
    const auto killed = static_cast<unsigned>(c.below(3));
    const unsigned other = (killed + 1) % 3;
    const std::string address = c[killed].address();
    const std::uint64_t earlier = id_of(c, killed);
    c[killed].kill();
    c.eventually("two members", [&] { return is_whole(c); }, duration::seconds(7));
    CHECK(events.count(other, "unreachable " + address) == 1);
    CHECK(events.count(other, "removed " + address) == 1);

    c[killed].start();
    c.eventually("three members", [&] { return is_whole(c); }, duration::seconds(5));
    CHECK(id_of(c, killed) > earlier);
  });
}

TEST_CASE("cluster/node_membership: a node that stops leaves in order") {
  on_formed_clusters(4, [](simulation::cluster& c, const Events& events) {
    const auto leaving = static_cast<unsigned>(c.below(4));
    const unsigned other = (leaving + 1) % 4;
    const duration begin = c.now();
    c[leaving].stop();
    CHECK(c.now() - begin < duration::seconds(8));

    c.eventually("three members", [&] { return is_whole(c); }, duration::seconds(1));
    CHECK(events.count(other, "left " + c[leaving].address()) == 1);
    CHECK(events.count(other, "unreachable " + c[leaving].address()) == 0);
  });
}

TEST_CASE("cluster/node_membership: a minority removes nobody, and rejoins after the partition") {
  on_formed_clusters(3, [](simulation::cluster& c, const Events& events) {
    const auto alone = static_cast<unsigned>(c.below(3));
    const unsigned other = (alone + 1) % 3;
    const std::uint64_t earlier = id_of(c, alone);
    c.partition({alone});
    c.run_for(duration::seconds(20));
    CHECK(c[alone].system().members().size() == 3);
    CHECK(events.count(alone, "lapsed") == 1);
    CHECK(c[other].system().members().size() == 2);

    c.heal();
    c.eventually("three members", [&] { return is_whole(c); }, duration::seconds(10));
    CHECK(events.count(alone, "out") == 1);
    CHECK(id_of(c, alone) > earlier);
  });
}

}  // namespace
