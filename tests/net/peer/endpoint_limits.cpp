// Limits of an endpoint for strangers and for the peers of one host.
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "net/peer/endpoint.hpp"
#include "simulation/transport.hpp"
#include "support/bytes.hpp"
#include "support/net_node.hpp"
#include "support/odd_peer.hpp"
#include "support/resident_bytes.hpp"

namespace {

using casty::duration;
using casty::simulation::fabric;
using casty::simulation::simulated_transport;
using casty::simulation::world;
using support::bytes_of;

// A node that listens at its address.
struct listening_node {
  listening_node(fabric& network, const std::string& address,
                 const casty::net::endpoint_options& options = {})
      : transport(network, address), node(transport, address, 1, options) {
    node.at.listen(address);
  }
  simulated_transport transport;
  support::net_node node;
};

// Sends as much as it can after a frame that is refused.
struct refused_caller final : casty::net::stream_events {
  void received(casty::byte_view) override {}
  void drained() override {
    if (!is_closed) {
      sent += piece.size();
      line->write(bytes_of(piece));
    }
  }
  void closed(std::string_view) override { is_closed = true; }

  const std::string piece = std::string(256U << 10, 'x');
  std::unique_ptr<casty::net::stream> line;
  std::size_t sent = 0;
  bool is_closed = false;
};

TEST_CASE("net/peer/endpoint: a stranger cannot fill the memory after a refusal") {
  world simulation(1);
  fabric network(simulation);
  const listening_node b(network, "b:1");
  simulated_transport strangers(network, "x:1");
  refused_caller caller;
  const auto calling = strangers.connect("b:1", [&](auto made, std::string_view) {
    caller.line = std::move(made);
    caller.line->start(caller);
    caller.line->write(bytes_of(std::string_view("\1\0\0\0\3", 5)));  // a proof without a hello
  });
  simulation.run_for(duration::milliseconds(100));
  REQUIRE(caller.sent > 0);
  [[maybe_unused]] const std::size_t bytes_before = support::resident_bytes();
  simulation.run_for(duration::milliseconds(700));
  CHECK(caller.sent > (20U << 20));
#ifndef CASTY_SANITIZED  // a sanitizer keeps memory that has been freed
  CHECK(support::resident_bytes() < bytes_before + (8U << 20));
#endif
}

TEST_CASE("net/peer/endpoint: the connections of one host are limited") {
  world simulation(1);
  fabric network(simulation);
  listening_node b(network, "b:1", {.connections_a_host_max = 3});
  std::deque<listening_node> peers;
  for (const std::string address : {"a:1", "a:2", "a:3", "a:4", "a:5"}) {
    REQUIRE(peers.emplace_back(network, address).node.send("b:1", "hello"));
    simulation.run_for(duration::milliseconds(100));
  }
  CHECK(b.node.at.connected_peers().size() == 3);
  CHECK(b.node.got.size() == 3);
  REQUIRE(!b.node.refusals.empty());
  CHECK(b.node.refusals.front() == "casty: unavailable: its host a has 3 connections");

  listening_node other(network, "c:1");
  REQUIRE(other.node.send("b:1", "hello"));
  simulation.run_for(duration::milliseconds(100));
  CHECK(b.node.got.size() == 4);
}

TEST_CASE("net/peer/endpoint: a chosen address need not wait for addresses of peers") {
  world simulation(1);
  fabric network(simulation);
  listening_node a(network, "a:1", {.attempts_max = 1});
  listening_node b(network, "b:1");
  listening_node c(network, "c:1");
  network.cut("a:1", "silent:1");
  REQUIRE(a.node.send("silent:1", "to nobody"));

  REQUIRE(a.node.send("b:1", "later"));
  a.node.at.add_chosen("c:1");
  REQUIRE(a.node.send("c:1", "at once"));
  simulation.run_for(duration::seconds(1));

  CHECK(b.node.got.empty());
  CHECK(c.node.got["a:1"] == std::vector<std::string>{"at once"});
}

TEST_CASE("net/peer/endpoint: all peers share a limit of unacknowledged bytes") {
  constexpr std::size_t kilobyte = 1024;
  world simulation(1);
  fabric network(simulation);
  listening_node a(network, "a:1", {.unacknowledged_bytes_max = 1000 * kilobyte});
  listening_node b(network, "b:1");
  listening_node c(network, "c:1");
  const std::string message(100 * kilobyte, 'x');
  const auto send_all = [&](const std::string& address) {
    std::size_t sent = 0;
    while (a.node.send(address, message)) {
      ++sent;
    }
    return sent;
  };

  CHECK(send_all("b:1") == 10);
  CHECK(send_all("c:1") == 1);  // each peer can get one message
  simulation.run_for(duration::seconds(1));

  CHECK(b.node.got["a:1"].size() == 10);
  CHECK(c.node.got["a:1"].size() == 1);
  CHECK(a.node.rooms == 2);
  CHECK(send_all("c:1") == 10);
}

// The peer may have received the messages before, and then acknowledges them only by its number.
TEST_CASE("net/peer/endpoint: a refused sender continues after a reset of the connection") {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    world simulation(seed);
    fabric network(simulation);
    listening_node a(network, "a:1", {.resend = {.messages = 1}});
    listening_node b(network, "b:1");
    REQUIRE(a.node.send("b:1", "one"));
    REQUIRE_FALSE(a.node.send("b:1", "two"));

    simulation.run_for(
        duration::nanoseconds(static_cast<std::int64_t>(simulation.below(10'000'000))));
    network.reset("a:1", "b:1");
    simulation.run_for(duration::seconds(5));

    CHECK(a.node.rooms == 1);
  }
}

TEST_CASE("net/peer/endpoint: calls count towards the limit of a host, except chosen ones") {
  world simulation(1);
  fabric network(simulation);
  listening_node b(network, "b:1", {.connections_a_host_max = 2});
  b.node.at.add_chosen("a:4");
  std::deque<listening_node> peers;

  for (const std::string address : {"a:1", "a:2", "a:3", "a:4"}) {
    peers.emplace_back(network, address);
    REQUIRE(b.node.send(address, "hello"));
    simulation.run_for(duration::milliseconds(100));
  }

  CHECK(peers[1].node.got.size() == 1);
  CHECK(peers[2].node.got.empty());
  CHECK(peers[3].node.got.size() == 1);
}

TEST_CASE("net/peer/endpoint: all ports of a host share a limit for incomplete frames") {
  world simulation(1);
  fabric network(simulation);
  listening_node b(network, "b:1", {.frame_buffer_bytes_max = 4U << 20});
  const std::string megabyte(1U << 20, 'x');
  simulated_transport hostile(network, "a:1");
  std::deque<support::odd_peer> callers;
  for (int port = 1; port <= 10; ++port) {
    const casty::net::node_credentials credentials{
        {"a:" + std::to_string(port), 1}, "bank", "sesame"};
    callers.emplace_back(credentials, true, std::string("\0\0\xff\0", 4) + megabyte);
    const auto call =
        hostile.connect("b:1", [&](auto made, auto) { callers.back().take(std::move(made)); });
    simulation.run_for(duration::milliseconds(200));
  }
  CHECK(b.node.at.connections() < 4);
  CHECK(support::net_node::has(b.node.refusals, "incomplete frames of its host"));

  listening_node other_host(network, "c:1");
  REQUIRE(other_host.node.send("b:1", megabyte));
  simulation.run_for(duration::milliseconds(500));
  CHECK(b.node.got["c:1"].size() == 1);

  callers.clear();
  listening_node same_host(network, "a:11");
  REQUIRE(same_host.node.send("b:1", megabyte));
  simulation.run_for(duration::seconds(1));
  CHECK(b.node.got["a:11"].size() == 1);
}

TEST_CASE("net/peer/endpoint: attempts to reach known peers are limited, too") {
  world simulation(1);
  fabric network(simulation);
  listening_node b(network, "b:1", {.attempts_max = 2});
  const std::vector<std::string> addresses = {"a:1", "a:2", "a:3", "a:4"};
  for (const std::string& address : addresses) {
    listening_node peer(network, address);
    REQUIRE(peer.node.send("b:1", "hello"));
    simulation.run_for(duration::milliseconds(100));
  }
  simulation.run_for(duration::seconds(5));
  simulated_transport hostile(network, "a:1");
  std::vector<std::unique_ptr<casty::net::operation>> listeners;
  std::vector<std::unique_ptr<casty::net::stream>> stalled;

  for (const std::string& address : addresses) {
    listeners.push_back(
        hostile.listen(address, [&](auto call) { stalled.push_back(std::move(call)); }));
    REQUIRE(b.node.send(address, "hello"));
  }
  simulation.run_for(duration::seconds(1));

  CHECK(stalled.size() == 2);
  simulation.run_for(duration::seconds(5));
  CHECK(support::net_node::has(b.node.events, "too many attempts"));
}

TEST_CASE("net/peer/endpoint: a long message counts until it is written, even if acknowledged") {
  world simulation(1);
  fabric network(simulation);
  listening_node a(network, "a:1");
  simulated_transport hostile(network, "b:1");
  support::odd_peer peer({{"b:1", 1}, "bank", "sesame"}, false, "");
  const auto listening = hostile.listen("b:1", [&](auto call) { peer.take(std::move(call)); });
  REQUIRE(a.node.send("b:1", "hello"));
  simulation.run_for(duration::milliseconds(100));
  network.hold("a:1", "b:1");
  REQUIRE(a.node.send("b:1", std::string(2U << 20, 'x')));
  casty::wire::byte_buffer early;
  append_frame(early, casty::net::frame_kind::acknowledgement, 2);

  peer.send(early.view());
  simulation.run_for(duration::milliseconds(100));

  CHECK_FALSE(a.node.at.is_idle());
  network.release("a:1", "b:1");
  simulation.run_for(duration::seconds(3));
  CHECK(a.node.at.is_idle());
}

}  // namespace
