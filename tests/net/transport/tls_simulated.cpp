#include "net/transport/tls.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "simulation/transport.hpp"
#include "support/bytes.hpp"
#include "support/net_node.hpp"
#include "support/net_storm.hpp"
#include "support/tls_node.hpp"

namespace {

using casty::duration;
using casty::simulation::fabric;
using casty::simulation::simulated_transport;
using casty::simulation::world;
using support::bytes_of;
using support::net_node;
using support::stranger;
using support::tls_node;

TEST_CASE("net/transport/tls: under random resets, no message is lost, duplicated or reordered") {
  std::size_t resets = 0;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    world simulation(seed);
    fabric network(simulation);
    tls_node a(network, "a");
    tls_node b(network, "b");
    tls_node c(network, "c");
    const std::map<std::string, net_node*> nodes = {
        {"a:1", &a.peer}, {"b:1", &b.peer}, {"c:1", &c.peer}};
    // Some messages are larger than what is encrypted at a time.
    resets += support::check_storm(network, nodes, 300, [&simulation] {
      return simulation.below(simulation.below(30) == 0 ? 200'000 : 50);
    });
    for (const auto& [address, node] : nodes) {
      REQUIRE(!net_node::has(node->events, "TLS: "));
      REQUIRE(!net_node::has(node->events, "refuse"));
    }
  }
  CHECK(resets > 300);
}

TEST_CASE("net/transport/tls: changed bytes end the connection, and the messages are sent again") {
  std::size_t changed = 0;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    world simulation(seed);
    fabric network(simulation);
    bool is_safe = false;
    const auto tamper = [&](std::string& piece) {
      if (!is_safe && simulation.below(10) == 0) {
        piece[simulation.below(piece.size())] ^= static_cast<char>(1 << simulation.below(8));
        ++changed;
      }
    };
    tls_node a(network, "a", "a", tamper);
    tls_node b(network, "b", "b", tamper);
    std::vector<std::string> sent;
    for (int step = 0; step < 200; ++step) {
      sent.push_back(std::to_string(step) + std::string(simulation.below(5000), '.'));
      REQUIRE(a.peer.send("b:1", sent.back()));
      simulation.run_for(simulation.below(duration::milliseconds(5)));
    }
    is_safe = true;
    simulation.run_for(duration::seconds(30));
    REQUIRE(b.peer.got["a:1"] == sent);
    REQUIRE(a.peer.lost_count == 0);
  }
  CHECK(changed > 100);
}

TEST_CASE("net/transport/tls: a peer that replies with garbage is disconnected, with a reason") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    world simulation(seed);
    fabric network(simulation);
    tls_node a(network, "a");
    simulated_transport other_transport(network, "x:1");
    std::string words = "\x16\x03\x03";
    while (words.size() < 100) {
      words.push_back(static_cast<char>(simulation.below(256)));
    }
    stranger x(words.substr(simulation.below(2) * 3));
    x.listen(other_transport, "x:1");
    REQUIRE(a.peer.send("x:1", "secret"));
    simulation.run_for(duration::seconds(6));
    REQUIRE(!a.peer.events.empty());
    const std::string& reason = a.peer.events.front();
    CAPTURE(reason);
    CHECK((reason.starts_with("TLS: ") || reason.starts_with("the peer does not use TLS: ") ||
           reason == "the handshake has timed out"));
    CHECK(x.heard.find("secret") == std::string::npos);
  }
}

TEST_CASE("net/transport/tls: a certificate that does not name the called host is refused") {
  world simulation(1);
  fabric network(simulation);
  tls_node a(network, "a");
  tls_node b(network, "b");
  tls_node other(network, "b", "b.example");
  REQUIRE(a.peer.send("b.example:1", "x"));
  simulation.run_for(duration::seconds(2));
  REQUIRE(!a.peer.events.empty());
  CHECK(a.peer.events.front() == "the certificate of 'CN=b' is refused: hostname mismatch");
  CHECK(net_node::has(other.peer.refusals, "the peer refuses the connection: "));
  REQUIRE(a.peer.send("b:1", "hello"));
  simulation.run_for(duration::seconds(2));
  CHECK(b.peer.got["a:1"] == std::vector<std::string>{"hello"});
}

TEST_CASE(
    "net/transport/tls: a node with the address of another is refused, however the bytes are "
    "split") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    world simulation(seed);
    fabric network(simulation);
    tls_node a(network, "a");
    tls_node b(network, "b");
    simulated_transport plain(network, "x:1");
    casty::net::tls_transport secure(plain, support::node_certificates().of("ours", "c"));
    net_node x(secure, "a:1", 99);
    REQUIRE(a.peer.send("b:1", "first"));
    REQUIRE(x.send("b:1", "x"));
    simulation.run_for(duration::seconds(2));
    REQUIRE(a.peer.send("b:1", "second"));
    simulation.run_for(duration::seconds(2));
    CHECK(b.peer.got["a:1"] == std::vector<std::string>{"first", "second"});
    CHECK(net_node::has(b.peer.refusals, "does not name 'a'"));
    CHECK(net_node::has(x.refusals, "does not name 'a'"));
    CHECK(a.peer.events == std::vector<std::string>{"with b:1"});
  }
}

TEST_CASE("net/transport/tls: an incomplete handshake times out, and peers are still served") {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    CAPTURE(seed);
    world simulation(seed);
    fabric network(simulation);
    const std::string hello = support::first_words_in_tls();
    REQUIRE(hello.size() > 100);
    tls_node a(network, "a");
    tls_node b(network, "b");
    simulated_transport other_transport(network, "x:1");
    stranger x;
    x.call(other_transport, "b:1");
    simulation.run_for(duration::milliseconds(20));
    REQUIRE(x.line != nullptr);
    std::string words = hello.substr(0, simulation.below(hello.size()));
    if (!words.empty() && simulation.below(2) == 0) {
      words[simulation.below(words.size())] ^= static_cast<char>(1 + simulation.below(255));
    }
    x.line->write(bytes_of(words + std::string(simulation.below(2) * simulation.below(500), 'x')));
    REQUIRE(a.peer.send("b:1", "hello"));
    simulation.run_for(duration::seconds(1));
    const bool goes = simulation.below(2) == 0;
    if (goes) {
      x.line.reset();
    }
    simulation.run_for(duration::seconds(6));
    CHECK(b.peer.got["a:1"] == std::vector<std::string>{"hello"});
    CHECK((goes || x.is_closed));
    CHECK(b.peer.at.connections() == 1);
    CHECK(b.peer.refusals.size() == 1);
  }
}

TEST_CASE("net/transport/tls: a handshake of one byte per second times out") {
  world simulation(1);
  fabric network(simulation);
  const std::string hello = support::first_words_in_tls();
  tls_node a(network, "a");
  tls_node b(network, "b");
  simulated_transport other_transport(network, "x:1");
  stranger slow;
  slow.call(other_transport, "b:1");
  for (int second = 0; second < 7; ++second) {
    simulation.run_for(duration::seconds(1));
    if (!slow.is_closed) {
      slow.line->write(bytes_of(hello.substr(static_cast<std::size_t>(second), 1)));
    }
    REQUIRE(a.peer.send("b:1", std::to_string(second)));
  }
  simulation.run_for(duration::seconds(1));
  CHECK(slow.is_closed);
  CHECK(b.peer.refusals == std::vector<std::string>{"the handshake has timed out"});
  CHECK(b.peer.got["a:1"].size() == 7);
}

TEST_CASE("net/transport/tls: idle callers are limited in number, and peers are still served") {
  world simulation(1);
  fabric network(simulation);
  tls_node a(network, "a");
  tls_node b(network, "b");
  simulated_transport other_transport(network, "x:1");
  std::deque<stranger> idle;
  for (int count = 0; count < 1000; ++count) {
    idle.emplace_back().call(other_transport, "b:1");
  }
  simulation.run_for(duration::milliseconds(100));
  CHECK(b.peer.at.connections() == 256);
  REQUIRE(a.peer.send("b:1", "hello"));
  simulation.run_for(duration::seconds(1));
  CHECK(b.peer.got["a:1"] == std::vector<std::string>{"hello"});
  simulation.run_for(duration::seconds(10));
  CHECK(b.peer.at.connections() == 1);
}

}  // namespace
