#include "net/peer/channel.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "net/peer/frame.hpp"
#include "simulation/transport.hpp"
#include "support/net_node.hpp"
#include "support/odd_peer.hpp"
#include "support/passing_transport.hpp"

namespace {

using casty::duration;
using casty::net::frame_kind;
using casty::simulation::fabric;
using casty::simulation::simulated_transport;
using casty::simulation::world;
using support::net_node;
using texts = std::vector<std::string>;

const casty::net::node_credentials odd_credentials{{"b:1", 5}, "bank", "sesame"};

struct node {
  node(fabric& network, const std::string& address, std::uint64_t incarnation = 1,
       const casty::net::endpoint_options& options = {})
      : net(network, address), peer(net, address, incarnation, options) {
    peer.at.listen(address);
  }

  simulated_transport net;
  net_node peer;
};

TEST_CASE("net/peer/channel: replies use the connection that the peer has opened") {
  world simulation(1);
  fabric network(simulation);
  node a(network, "a:1");
  node b(network, "b:1");
  REQUIRE(a.peer.send("b:1", "first"));
  simulation.run_for(duration::seconds(1));
  texts sent = {"first"};
  REQUIRE(b.peer.send("a:1", "first"));
  for (int count = 0; count < 100; ++count) {
    sent.push_back(std::to_string(count));
    REQUIRE(a.peer.send("b:1", sent.back()));
    simulation.run_for(duration::milliseconds(20));
    REQUIRE(b.peer.send("a:1", sent.back()));
    simulation.run_for(duration::milliseconds(20));
  }
  CHECK(a.peer.got["b:1"] == sent);
  CHECK(b.peer.got["a:1"] == sent);
  CHECK(network.connections() == 1);
  CHECK(b.peer.events == texts{"with a:1"});
  REQUIRE(b.peer.send("a:1", "the last"));
  simulation.run_for(duration::seconds(1));
  CHECK(b.peer.at.is_idle());  // acknowledged, too
}

TEST_CASE("net/peer/channel: a node that was called can still send after that connection is gone") {
  world simulation(1);
  fabric network(simulation);
  node a(network, "a:1");
  node b(network, "b:1");
  REQUIRE(a.peer.send("b:1", "one"));
  simulation.run_for(duration::seconds(1));
  REQUIRE(b.peer.send("a:1", "two"));
  simulation.run_for(duration::seconds(1));
  SUBCASE("the peer has forgotten the node") {
    a.peer.at.forget("b:1");
    REQUIRE(b.peer.send("a:1", "three"));
    simulation.run_for(duration::seconds(1));
    CHECK(network.connections() == 2);
    REQUIRE(a.peer.send("b:1", "four"));  // over the new connection
    simulation.run_for(duration::seconds(1));
    CHECK(network.connections() == 2);
    CHECK(b.peer.got["a:1"] == texts{"one", "four"});
  }
  SUBCASE("the connection was reset") {
    network.reset_all();
    REQUIRE(b.peer.send("a:1", "three"));
    simulation.run_for(duration::seconds(1));
  }
  CHECK(a.peer.got["b:1"] == texts{"two", "three"});
  CHECK(a.peer.lost_count + b.peer.lost_count == 0);
}

TEST_CASE(
    "net/peer/channel: a message for an earlier incarnation is lost, not delivered to the new "
    "one") {
  world simulation(1);
  fabric network(simulation);
  auto a = std::make_unique<node>(network, "a:1", 1);
  node b(network, "b:1");
  REQUIRE(a->peer.send("b:1", "one"));
  simulation.run_for(duration::seconds(1));
  REQUIRE(b.peer.send("a:1", "two"));
  simulation.run_for(duration::seconds(1));
  a.reset();
  REQUIRE(b.peer.send("a:1", "to nobody"));
  a = std::make_unique<node>(network, "a:1", 2);
  REQUIRE(a->peer.send("b:1", "again"));
  simulation.run_for(duration::seconds(5));
  CHECK(b.peer.lost_count == 1);
  CHECK(b.peer.got["a:1"] == texts{"one", "again"});
  REQUIRE(b.peer.send("a:1", "new"));
  simulation.run_for(duration::seconds(1));
  CHECK(a->peer.got["b:1"] == texts{"new"});
}

TEST_CASE("net/peer/channel: a reply to a restarted caller reaches the new incarnation") {
  // If a process dies, the kernel closes its connections. If a machine dies, peers get no error.
  for (const bool ends_with_machine : {false, true}) {
    for (std::uint64_t seed = 1; seed <= 50; ++seed) {
      CAPTURE(seed);
      world simulation(seed);
      fabric network(simulation);
      auto a = std::make_unique<node>(network, "a:1", 1);
      node b(network, "b:1");
      REQUIRE(a->peer.send("b:1", "one"));
      simulation.run_for(duration::seconds(1));
      REQUIRE(b.peer.send("a:1", "two"));
      simulation.run_for(duration::seconds(1));
      a->net.end(ends_with_machine);
      a.reset();
      simulation.run_for(duration::milliseconds(500));
      network.plug_in("a:1");
      a = std::make_unique<node>(network, "a:1", 2);
      REQUIRE(a->peer.send("b:1", "three"));
      while (b.peer.got["a:1"].size() < 2) {
        REQUIRE(simulation.now() < duration::seconds(60));
        simulation.run_for(duration::nanoseconds(100'000));
      }
      REQUIRE(b.peer.send("a:1", "four"));
      simulation.run_for(duration::seconds(5));
      CHECK(a->peer.got["b:1"] == texts{"four"});
      CHECK(b.peer.lost_count == 0);
    }
  }
}

TEST_CASE(
    "net/peer/channel: a node uses an incoming connection at once while its own attempts fail") {
  duration delay_max = {};
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    CAPTURE(seed);
    world simulation(seed);
    fabric network(simulation);
    node a(network, "a:1");
    node b(network, "b:1");
    network.unplug("b:1");
    REQUIRE(a.peer.send("b:1", "one"));
    simulation.run_for(duration::seconds(40) + simulation.below(duration::seconds(12)));
    REQUIRE(b.peer.send("a:1", "two"));
    const duration start = simulation.now();
    while (b.peer.got["a:1"].empty() && simulation.now() - start < duration::seconds(20)) {
      simulation.run_for(duration::milliseconds(1));
    }
    delay_max = std::max(delay_max, simulation.now() - start);
  }
  CHECK(delay_max < duration::milliseconds(100));
}

// Counts the open streams of a node, and their writes.
struct counting_network final : support::passing_network {
  using passing_network::passing_network;

  struct counted_stream final : support::passing_stream {
    counted_stream(std::unique_ptr<casty::net::stream> below, counting_network& owner)
        : passing_stream(std::move(below)), network(owner) {
      ++network.streams;
    }
    ~counted_stream() override { --network.streams; }
    void write(casty::byte_view bytes) override {
      ++network.writes;
      passing_stream::write(bytes);
    }
    counting_network& network;
  };
  std::unique_ptr<casty::net::stream> over(std::unique_ptr<casty::net::stream> below) override {
    return std::make_unique<counted_stream>(std::move(below), *this);
  }

  int streams = 0;
  int writes = 0;
};

struct talking_pair {
  explicit talking_pair(std::uint64_t seed) : simulation(seed) { a.at.listen("a:1"); }

  // Both nodes send a message at each interval.
  void talk(int messages, duration interval) {
    for (int each = 0; each < messages; ++each) {
      sent.push_back(std::to_string(sent.size()));
      REQUIRE(a.send("b:1", sent.back()));
      REQUIRE(b.peer.send("a:1", sent.back()));
      simulation.run_for(interval);
    }
  }

  world simulation;
  fabric network{simulation};
  simulated_transport below{network, "a:1"};
  counting_network counted{below};
  net_node a{counted, "a:1"};
  node b{network, "b:1"};
  texts sent;
};

TEST_CASE("net/peer/channel: acknowledgements need no write while both nodes send") {
  talking_pair nodes(1);
  REQUIRE(nodes.a.send("b:1", "first"));
  nodes.simulation.run_for(duration::milliseconds(100));
  nodes.talk(50, duration::milliseconds(2));
  nodes.counted.writes = 0;

  nodes.talk(100, duration::milliseconds(8));

  CHECK(nodes.counted.writes == 100);
  nodes.simulation.run_for(duration::milliseconds(25));
  CHECK(nodes.a.at.is_idle());
  CHECK(nodes.b.peer.at.is_idle());
}

std::string frames_of(const std::vector<std::pair<frame_kind, std::uint64_t>>& frames) {
  casty::wire::byte_buffer output;
  for (const auto& [kind, number] : frames) {
    casty::net::append_frame(output, kind, number);
  }
  return std::string(support::text_of(output.view()));
}

TEST_CASE("net/peer/channel: unexpected frames close the connection, with a reason") {
  const struct {
    bool connects;
    std::string frames_sent;
    std::string reason;
  } cases[] = {
      {true, frames_of({{frame_kind::session, 7}}), "a second session"},
      {true, frames_of({{frame_kind::resumed, 0}, {frame_kind::resumed, 0}}),
       "a session that does not exist"},
      {true, frames_of({{frame_kind::resumed, 2}}), "received messages that were never sent"},
      {true, frames_of({{frame_kind::acknowledgement, 1}}),
       "acknowledges messages that were never sent"},
      {true, frames_of({{frame_kind::welcome, 1}}), "an unexpected frame"},
      {false, frames_of({{frame_kind::message, 1}}), "a message without a session"},
      {false, frames_of({{frame_kind::session, 1}, {frame_kind::session, 2}}), "a second session"},
      {false, frames_of({{frame_kind::resumed, 0}}), "a session that does not exist"},
      {false, frames_of({{frame_kind::acknowledgement, 2}}),
       "acknowledges messages that were never sent"},
  };
  for (const auto& each : cases) {
    CAPTURE(each.reason);
    world simulation(1);
    fabric network(simulation);
    node a(network, "a:1");
    simulated_transport transport(network, "b:1");
    support::odd_peer odd(odd_credentials, each.connects, each.frames_sent);
    std::unique_ptr<casty::net::operation> listening;
    if (!each.connects) {
      listening = transport.listen("b:1", [&](auto line) { odd.take(std::move(line)); });
    }
    REQUIRE(a.peer.send("b:1", "x"));
    simulation.run_for(duration::milliseconds(20));
    const auto calling = !each.connects ? nullptr : transport.connect("a:1", [&](auto line, auto) {
      odd.take(std::move(line));
    });
    simulation.run_for(duration::seconds(1));
    CHECK(odd.has_met());
    CHECK(net_node::has(a.peer.events, each.reason));
    CHECK(a.peer.lost_count <= 1);
  }
}

TEST_CASE(
    "net/peer/channel: a connection is closed if the peer does not report its last message in "
    "time") {
  world simulation(1);
  fabric network(simulation);
  node a(network, "a:1", 1, {.silence_timeout = duration::seconds(60)});
  simulated_transport transport(network, "b:1");
  support::odd_peer odd(odd_credentials, true, {});
  REQUIRE(a.peer.send("b:1", "x"));
  simulation.run_for(duration::milliseconds(20));
  const auto calling =
      transport.connect("a:1", [&](auto line, auto) { odd.take(std::move(line)); });
  simulation.run_for(duration::seconds(4));
  CHECK(a.peer.events == texts{"connection refused"});
  simulation.run_for(duration::seconds(3));
  CHECK(net_node::has(a.peer.events, "the handshake has timed out"));
}

TEST_CASE("net/peer/channel: nodes that have called each other keep one connection, silently") {
  int doubled = 0;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    CAPTURE(seed);
    talking_pair nodes(seed);
    nodes.talk(30, duration::milliseconds(1));
    doubled += nodes.counted.streams == 2 ? 1 : 0;

    nodes.talk(100, duration::milliseconds(1));
    nodes.simulation.run_for(duration::seconds(10));

    CHECK(nodes.counted.streams == 1);
    CHECK(nodes.a.got["b:1"] == nodes.sent);
    CHECK(nodes.b.peer.got["a:1"] == nodes.sent);
    CHECK(nodes.a.events == texts{"with b:1"});
    CHECK(nodes.b.peer.events == texts{"with a:1"});
    CHECK(nodes.a.refusals.empty());
  }
  CHECK(doubled > 25);
}

TEST_CASE("net/peer/channel: a reset during the move to one connection loses no message") {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    talking_pair nodes(seed);
    nodes.talk(60 + static_cast<int>(seed % 20), duration::milliseconds(1));

    nodes.network.reset_all();
    nodes.talk(20, duration::milliseconds(10));
    nodes.simulation.run_for(duration::seconds(1));

    CHECK(nodes.a.got["b:1"] == nodes.sent);
    CHECK(nodes.b.peer.got["a:1"] == nodes.sent);
    CHECK(nodes.a.events.back() == "with b:1");
    CHECK(nodes.b.peer.events.back() == "with a:1");
  }
}

}  // namespace
