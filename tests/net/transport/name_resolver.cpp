#include "net/transport/name_resolver.hpp"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"
#include "net/transport/tcp.hpp"
#include "simulation/transport.hpp"
#include "support/name_server.hpp"
#include "support/net_node.hpp"
#include "support/passing_transport.hpp"

namespace {

using casty::duration;
using casty::net::name_resolver;
using casty::net::tcp_transport;
using support::name_server;
using support::net_node;
using addresses = std::vector<std::string>;

bool run_until(tcp_transport& network, const std::function<bool()>& done) {
  const duration end = network.now() + duration::seconds(30);
  while (!done() && network.now() < end) {
    network.run_for(duration::milliseconds(5));
  }
  return done();
}

// Returns a free address. Only a listener can find a free port.
std::string new_address(tcp_transport& network) {
  const auto probe = network.listen("127.0.0.1:0", [](auto) {});
  return network.listens_at();
}

TEST_CASE("net/transport/name_resolver: a name without a reply delays no other peer") {
  const name_server silent;
  tcp_transport network({}, {.look_up = silent.look_up()});
  const std::string a_address = new_address(network);
  const std::string b_address = new_address(network);
  net_node a(network, a_address);
  net_node b(network, b_address);
  b.at.listen(b_address);
  for (const std::string name : {"one.example:1", "two.example:1", "three.example:1"}) {
    REQUIRE(a.send(name, "to nobody"));
  }
  network.run_for({});  // the lookups have begun

  REQUIRE(a.send(b_address, "hello"));

  CHECK(run_until(network, [&] { return b.got[a_address].size() == 1; }));
  CHECK(a.events == std::vector<std::string>{"with " + b_address});
}

TEST_CASE("net/transport/name_resolver: a name is looked up while others wait for their reply") {
  name_server names;
  names.set("b.example:7", {"10.0.0.1:7", "[::2]:7"});
  tcp_transport network({}, {.look_up = names.look_up()});
  addresses found;
  const auto silent = network.resolve("a.example:7", [](const auto&, auto) { FAIL("a reply"); });

  const auto request =
      network.resolve("b.example:7", [&](const addresses& got, auto) { found = got; });

  CHECK(run_until(network, [&] { return !found.empty(); }));
  CHECK(found == addresses{"10.0.0.1:7", "[::2]:7"});
}

TEST_CASE("net/transport/name_resolver: a request without a reply fails after 4 s") {
  const name_server silent;
  casty::simulation::world simulation(1);
  casty::simulation::fabric network(simulation);
  casty::simulation::simulated_transport transport(network, "a:1");
  name_resolver names(transport, silent.look_up());
  std::string reason;
  const auto request =
      names.resolve("a.example:1", [&](const addresses& found, std::string_view text) {
        CHECK(found.empty());
        reason = text;
      });

  simulation.run_for(duration::milliseconds(3900));
  CHECK(reason.empty());
  simulation.run_for(duration::milliseconds(200));
  CHECK(reason == "no name server replies");
}

TEST_CASE("net/transport/name_resolver: a numeric address needs no name server") {
  const name_server silent;
  casty::simulation::world simulation(1);
  casty::simulation::fabric network(simulation);
  casty::simulation::simulated_transport transport(network, "a:1");
  name_resolver names(transport, silent.look_up());
  std::vector<addresses> found;
  std::vector<std::unique_ptr<casty::net::operation>> requests;
  for (const char* each : {"10.0.0.1:25520", "[::1]:80", "127.1:9"}) {
    requests.push_back(
        names.resolve(each, [&](const addresses& got, auto) { found.push_back(got); }));
  }

  simulation.run_for(duration::milliseconds(10));

  CHECK(found == std::vector<addresses>{{"10.0.0.1:25520"}, {"[::1]:80"}, {"127.0.0.1:9"}});
  CHECK_THROWS_AS((void)names.resolve("nowhere", [](const auto&, auto) {}), casty::error);
}

TEST_CASE(
    "net/transport/name_resolver: too many names without a reply are refused, with a reason") {
  const name_server silent;
  casty::simulation::world simulation(1);
  casty::simulation::fabric network(simulation);
  casty::simulation::simulated_transport transport(network, "a:1");
  name_resolver names(transport, silent.look_up());
  std::vector<std::string> reasons;
  std::vector<std::unique_ptr<casty::net::operation>> requests;
  for (int each = 0; each < 130; ++each) {
    requests.push_back(
        names.resolve("n" + std::to_string(each) + ".example:1",
                      [&](const auto&, auto reason) { reasons.emplace_back(reason); }));
  }

  simulation.run_for(duration::milliseconds(10));

  CHECK(reasons == std::vector<std::string>(2, "too many names wait for a name server"));
}

class later_network final : public support::passing_network {
 public:
  using passing_network::passing_network;
  [[nodiscard]] duration now() const override { return passing_network::now() + passed; }
  duration passed = {};
};

TEST_CASE("net/transport/name_resolver: unknown names do not keep a node from its peers") {
  name_server server;
  server.set("known.example:1", {"10.0.0.1:1"});
  server.set("new.example:1", {"10.0.0.2:1"});
  tcp_transport network;
  later_network later(network);
  name_resolver names(later, server.look_up());
  const auto result = [&](const std::string& name) {
    std::string text;
    const auto request = names.resolve(name, [&](const addresses& found, auto reason) {
      text = found.empty() ? std::string(reason) : found.front();
    });
    CHECK(run_until(network, [&] { return !text.empty(); }));
    return text;
  };
  CHECK(result("known.example:1") == "10.0.0.1:1");
  later.passed = duration::seconds(10);  // so the result is not reused
  std::vector<std::unique_ptr<casty::net::operation>> requests;
  for (int each = 0; each < 128; ++each) {
    requests.push_back(
        names.resolve("n" + std::to_string(each) + ".example:1", [](const auto&, auto) {}));
  }

  CHECK(result("new.example:1") == "too many names wait for a name server");
  CHECK(result("known.example:1") == "10.0.0.1:1");
}

TEST_CASE("net/transport/name_resolver: the host localhost is found on this machine") {
  tcp_transport network;
  addresses found;
  const auto request =
      network.resolve("localhost:80", [&](const addresses& got, auto) { found = got; });
  CHECK(run_until(network, [&] { return !found.empty(); }));
  CHECK((found.front() == "127.0.0.1:80" || found.front() == "[::1]:80"));
}

TEST_CASE("net/transport/name_resolver: without a free thread, a name has its last addresses") {
  name_server server;
  tcp_transport network;
  later_network later(network);
  name_resolver names(later, server.look_up());
  std::vector<std::unique_ptr<casty::net::operation>> requests;
  addresses found;
  const auto name_of = [](int number) { return "n" + std::to_string(number) + ".example:1"; };
  const auto resolve = [&](int number) {
    found.clear();
    requests.push_back(
        names.resolve(name_of(number), [&](const addresses& reply, auto) { found = reply; }));
  };
  for (int each = 0; each <= 256; ++each) {
    server.set(name_of(each), {"10.0.0.1:" + std::to_string(each)});
    resolve(each);
    REQUIRE(run_until(network, [&] { return !found.empty(); }));
  }
  server.forget_all();
  later.passed = duration::seconds(10);

  for (int each = 0; each <= 256; ++each) {
    resolve(each);
  }

  CHECK(run_until(network, [&] { return found == addresses{"10.0.0.1:256"}; }));
}

}  // namespace
