// The guarantees of endpoints, over TCP and over the simulated network.
#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"
#include "net/transport/tcp.hpp"
#include "simulation/transport.hpp"
#include "support/breakable_transport.hpp"
#include "support/net_node.hpp"

namespace {

using casty::duration;
using casty::net::lane;
using support::breakable_network;
using support::bytes_of;
using support::net_node;

constexpr duration timeout = duration::seconds(30);

class tcp_environment {
 public:
  [[nodiscard]] casty::net::transport& below() noexcept { return transport_; }
  // Only a listener can find a free port.
  [[nodiscard]] std::string new_address() {
    const auto probe = transport_.listen("127.0.0.1:0", [](auto) {});
    return transport_.listens_at();
  }
  bool run_until(const std::function<bool()>& done) {
    const duration end = transport_.now() + timeout;
    while (!done() && transport_.now() < end) {
      transport_.run_for(duration::milliseconds(5));
    }
    return done();
  }

 private:
  casty::net::tcp_transport transport_;
};

class simulated_environment {
 public:
  [[nodiscard]] casty::net::transport& below() noexcept { return transport_; }
  [[nodiscard]] std::string new_address() { return "node" + std::to_string(++last_) + ":1"; }
  bool run_until(const std::function<bool()>& done) {
    const duration end = simulation_.now() + timeout;
    while (!done() && simulation_.step(end)) {
    }
    return done();
  }

 private:
  casty::simulation::world simulation_{1};
  casty::simulation::fabric network_{simulation_};
  casty::simulation::simulated_transport transport_{network_, "here:1"};
  int last_ = 0;
};

// Two nodes; the second does not listen yet.
template <class Environment>
struct two_nodes {
  explicit two_nodes(const std::string& secret = "sesame")
      : net(environment.below()),
        a_address(environment.new_address()),
        b_address(environment.new_address()) {
    a.emplace(net, a_address, 1, casty::net::endpoint_options{}, secret);
    b.emplace(net, b_address);
    a->at.listen(a_address);
  }
  void restart(std::uint64_t incarnation) {
    b.reset();
    b.emplace(net, b_address, incarnation);
    b->at.listen(b_address);
  }
  [[nodiscard]] const std::vector<std::string>& got() { return b->got[a_address]; }

  Environment environment;
  breakable_network net;
  std::string a_address;
  std::string b_address;
  std::optional<net_node> a;
  std::optional<net_node> b;
};

TEST_CASE_TEMPLATE("net/transport: messages of any size arrive in order, over one connection",
                   Environment, tcp_environment, simulated_environment) {
  two_nodes<Environment> nodes;
  nodes.b->at.listen(nodes.b_address);
  std::vector<std::string> sent;
  for (std::size_t count = 0; count < 5000; ++count) {
    sent.push_back(std::to_string(count) + std::string(count % 500, 'x'));
  }
  sent.emplace_back(5'000'000, 'y');
  for (const std::string& each : sent) {
    REQUIRE(nodes.a->send(nodes.b_address, each));
  }
  REQUIRE(nodes.environment.run_until([&] { return nodes.got().size() == sent.size(); }));
  CHECK(nodes.got() == sent);
  CHECK(nodes.net.taken == 1);
  REQUIRE(nodes.a->at.send(nodes.b_address, lane::control, bytes_of("in another lane")));
  REQUIRE(nodes.b->send(nodes.a_address, "back"));
  REQUIRE(nodes.environment.run_until([&] { return nodes.a->got[nodes.b_address].size() == 1; }));
  REQUIRE(nodes.environment.run_until([&] { return nodes.got().size() == sent.size() + 1; }));
  CHECK(nodes.net.taken == 2);  // the reply used the existing connection
}

TEST_CASE_TEMPLATE("net/transport: over breaking connections, no message is lost or duplicated",
                   Environment, tcp_environment, simulated_environment) {
  two_nodes<Environment> nodes;
  nodes.b->at.listen(nodes.b_address);
  std::vector<std::string> sent;
  for (std::size_t round = 0; round < 20; ++round) {
    for (std::size_t count = 0; count < 200; ++count) {
      sent.push_back(std::to_string(sent.size()) + std::string(count, 'x'));
      REQUIRE(nodes.a->send(nodes.b_address, sent.back()));
    }
    REQUIRE(nodes.environment.run_until([&] { return nodes.got().size() + 100 > sent.size(); }));
    nodes.net.break_all();
  }
  REQUIRE(nodes.environment.run_until([&] { return nodes.got().size() == sent.size(); }));
  CHECK(nodes.got() == sent);
  CHECK(nodes.net.taken >= 10);
  CHECK(nodes.a->lost_count == 0);
}

TEST_CASE_TEMPLATE("net/transport: a full buffer refuses messages until the peer acknowledges some",
                   Environment, tcp_environment, simulated_environment) {
  two_nodes<Environment> nodes;
  const std::string big(1'000'000, 'x');
  std::size_t taken = 0;
  while (nodes.a->send(nodes.b_address, big)) {
    ++taken;
  }
  CHECK(taken == 67);  // 64 MiB
  nodes.b->at.listen(nodes.b_address);
  REQUIRE(nodes.environment.run_until([&] { return nodes.got().size() == taken; }));
  CHECK(nodes.environment.run_until([&] { return nodes.a->rooms == 1; }));
}

TEST_CASE_TEMPLATE(
    "net/transport: a node can start later, and is a new incarnation after a restart", Environment,
    tcp_environment, simulated_environment) {
  two_nodes<Environment> nodes;
  REQUIRE(nodes.a->send(nodes.b_address, "early"));
  REQUIRE(nodes.environment.run_until([&] { return !nodes.a->events.empty(); }));
  nodes.b->at.listen(nodes.b_address);
  REQUIRE(nodes.environment.run_until([&] { return nodes.got().size() == 1; }));
  REQUIRE(nodes.environment.run_until([&] { return nodes.a->at.is_idle(); }));  // acknowledged
  nodes.restart(2);
  REQUIRE(nodes.a->send(nodes.b_address, "again"));
  // Lost if it was sent before the restart was noticed; otherwise it arrives.
  REQUIRE(
      nodes.environment.run_until([&] { return nodes.a->lost_count + nodes.got().size() == 1; }));
  REQUIRE(nodes.a->send(nodes.b_address, "now"));
  REQUIRE(nodes.environment.run_until(
      [&] { return !nodes.got().empty() && nodes.got().back() == "now"; }));
  nodes.net.break_all();
  REQUIRE(nodes.a->send(nodes.b_address, "and then"));
  REQUIRE(nodes.environment.run_until([&] { return nodes.got().back() == "and then"; }));
  CHECK(nodes.a->lost_count + nodes.got().size() == 3);
}

TEST_CASE_TEMPLATE("net/transport: connected and disconnected are reported, with the reason",
                   Environment, tcp_environment, simulated_environment) {
  two_nodes<Environment> nodes;
  REQUIRE(nodes.a->send(nodes.b_address, "x"));
  REQUIRE(nodes.environment.run_until([&] { return !nodes.a->events.empty(); }));
  CHECK(net_node::has(nodes.a->events, "efused"));
  nodes.b->at.listen(nodes.b_address);
  REQUIRE(nodes.environment.run_until(
      [&] { return nodes.a->events.back() == "with " + nodes.b_address; }));
  nodes.a->events.clear();
  nodes.net.break_all();
  REQUIRE(nodes.environment.run_until([&] { return !nodes.a->events.empty(); }));
  CHECK(nodes.a->events.front() == "it broke");
}

TEST_CASE_TEMPLATE("net/transport: a refusal is reported on both sides", Environment,
                   tcp_environment, simulated_environment) {
  two_nodes<Environment> nodes("a guess");
  nodes.b->at.listen(nodes.b_address);
  REQUIRE(nodes.a->send(nodes.b_address, "x"));
  REQUIRE(nodes.environment.run_until(
      [&] { return !nodes.a->refusals.empty() && !nodes.b->refusals.empty(); }));
  CHECK(nodes.a->reasons.front() == casty::net::refusal_reason::secret_wrong);
  CHECK(nodes.b->reasons.front() == casty::net::refusal_reason::secret_wrong);
  CHECK(nodes.got().empty());
}

TEST_CASE_TEMPLATE("net/transport: an invalid address cannot be sent to or listened at",
                   Environment, tcp_environment, simulated_environment) {
  two_nodes<Environment> nodes;
  for (const std::string bad : {"nowhere", ":1", "[]:1", ""}) {
    CAPTURE(bad);
    CHECK_THROWS_AS((void)nodes.a->send(bad, "x"), casty::error);
    nodes.a->at.forget(bad);
    CHECK_THROWS_AS(nodes.b->at.listen(bad), casty::error);
  }
  CHECK(nodes.a->lost_count == 0);
}

TEST_CASE_TEMPLATE("net/transport: tasks posted to the network run there, in order", Environment,
                   tcp_environment, simulated_environment) {
  Environment environment;
  std::vector<int> ran;
  for (int count = 0; count < 1000; ++count) {
    environment.below().post([&ran, count] { ran.push_back(count); });
  }
  CHECK(ran.empty());
  REQUIRE(environment.run_until([&] { return ran.size() == 1000; }));
  CHECK(std::ranges::is_sorted(ran));
}

}  // namespace
