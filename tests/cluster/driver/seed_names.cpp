#include "cluster/driver/seed_names.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/node/socket_platform.hpp"
#include "support/loopback_members.hpp"
#include "support/name_server.hpp"

namespace {

using casty::duration;
using casty::cluster::founder_list;
using casty::cluster::seed_names;
using support::name_server;
using addresses = std::vector<std::string>;

const std::string service = "accounts.default.svc:25520";

seed_names seeds_of(const std::string& self, std::uint32_t required_quorum,
                    const addresses& resolved) {
  seed_names seeds(self, {service}, required_quorum);
  seeds.resolved(service, resolved, {});
  return seeds;
}

TEST_CASE("cluster/seed_names: a name with several addresses stands for all of them") {
  const seed_names seeds =
      seeds_of("10.0.0.1:25520", 2, {"10.0.0.3:25520", "10.0.0.1:25520", "10.0.0.2:25520"});

  CHECK(seeds.founders() ==
        founder_list{{"10.0.0.1:25520", "10.0.0.2:25520", "10.0.0.3:25520"}, 2});
  CHECK(seeds.problem().empty());
}

TEST_CASE("cluster/seed_names: numeric addresses and the names of single nodes stay") {
  seed_names seeds("10.0.0.9:25520", {"10.0.0.1:25520", "node2:25520"}, 2);
  CHECK(seeds.names() == addresses{"node2:25520"});
  // The addresses of one node, with both IP versions.
  seeds.resolved("node2:25520", {"10.0.0.2:25520", "[fd00::2]:25520"}, {});

  CHECK(seeds.founders() == founder_list{{"10.0.0.1:25520", "node2:25520"}, 0});
  CHECK(seeds.problem().empty());
}

TEST_CASE("cluster/seed_names: a node that advertises a name looks up no names") {
  const seed_names seeds("node1:25520", {"node1:25520", "node2:25520"}, 2);

  CHECK(seeds.names().empty());
  CHECK(seeds.founders() == founder_list{{"node1:25520", "node2:25520"}, 0});
}

TEST_CASE("cluster/seed_names: no cluster forms before all names have been looked up") {
  seed_names seeds("10.0.0.1:25520", {"10.0.0.1:25520", service}, 1);

  CHECK(seeds.founders() == founder_list{{}, UINT32_MAX});
}

TEST_CASE("cluster/seed_names: the addresses of a name stay when a name server fails") {
  seed_names seeds = seeds_of("10.0.0.1:25520", 2, {"10.0.0.1:25520", "10.0.0.2:25520"});
  const founder_list founders_before = seeds.founders();
  seeds.resolved(service, {}, "no name server replies");

  CHECK(seeds.founders() == founders_before);
  CHECK(seeds.problem().empty());
}

TEST_CASE("cluster/seed_names: the reason why no cluster can form names the seed node") {
  const auto problem_of = [](std::uint32_t required_quorum, const addresses& resolved) {
    return seeds_of("10.0.0.1:25520", required_quorum, resolved).problem();
  };
  seed_names unknown("10.0.0.1:25520", {service}, 2);
  unknown.resolved(service, {}, "name lookup failed: Host not found");
  CHECK(unknown.founders() == founder_list{{service}, 0});
  CHECK(unknown.problem() ==
        "accounts.default.svc:25520 in seed_nodes has no address: name lookup failed: Host not "
        "found");
  CHECK(problem_of(2, {"[fd00::1]:25520"}) ==
        "accounts.default.svc:25520 in seed_nodes has no address: none has the IP version of "
        "10.0.0.1:25520");
  CHECK(problem_of(0, {"10.0.0.1:25520"}) ==
        "accounts.default.svc:25520 in seed_nodes is this node, which advertises 10.0.0.1:25520. "
        "Use the same address in both places");
  CHECK(problem_of(2, {"10.0.0.2:25520", "10.0.0.3:25520"}) ==
        "accounts.default.svc:25520 in seed_nodes does not resolve to this node, 10.0.0.1:25520, "
        "but to 10.0.0.2:25520, 10.0.0.3:25520");
  CHECK(problem_of(2, {"10.0.0.1:25520"}) ==
        "seed_nodes resolves to 10.0.0.1:25520, and no cluster forms with fewer nodes than "
        "required_quorum = 2");
  CHECK(problem_of(1, {"10.0.0.1:25520", "10.0.0.2:25520"}) ==
        "seed_nodes resolves to 2 nodes. Two clusters may form, because required_quorum = 1 is not "
        "more than half of them");
}

// Real nodes at 127.0.0.1, 127.0.0.2 and so on, with the same port and the same name.
class named_nodes {
 public:
  class node : public casty::clustered_actor_system {
   public:
    node(const casty::cluster_options& options, const named_nodes& nodes)
        : clustered_actor_system(options, casty::platform{},
                                 std::make_unique<casty::cluster::socket_platform>(
                                     nodes.outer_.log(), options, nodes.look_up_)) {}
  };

  /// The name resolves to the nodes with these numbers.
  void set(const std::vector<int>& numbers) {
    addresses found;
    for (const int each : numbers) {
      found.push_back("127.0.0." + std::to_string(each) + port_);
    }
    names_.set("accounts.test" + port_, found);
  }
  [[nodiscard]] std::unique_ptr<node> start(int number, std::uint32_t required_quorum = 2) const {
    return std::make_unique<node>(
        casty::cluster_options{.name = "test",
                               .host = "127.0.0." + std::to_string(number),
                               .port = static_cast<std::uint16_t>(std::stoul(port_.substr(1))),
                               .seed_nodes = {"accounts.test" + port_},
                               .required_quorum = required_quorum,
                               .workers = 1,
                               .log = casty::log_level::error},
        *this);
  }

 private:
  casty::actor_system outer_{{.workers = 1, .log = casty::log_level::error}};
  name_server names_;
  casty::net::name_lookup look_up_ = names_.look_up();
  std::string port_ = support::free_addresses(1)[0].substr(std::string("127.0.0.1").size());
};

TEST_CASE("cluster/seed_names: the nodes behind one name form a cluster, and later ones join it") {
  named_nodes nodes;
  nodes.set({1, 2});
  const auto first = nodes.start(1);
  const auto second = nodes.start(2);
  auto both = first->barrier("two", 2);
  second->barrier("two", 2).get();
  both.get();

  nodes.set({1, 2, 3});
  const auto third = nodes.start(3);
  third->barrier("one", 1).get();
  CHECK(third->members().size() == 3);
}

TEST_CASE("cluster/seed_names: a cluster forms when its name resolves to enough running nodes") {
  named_nodes nodes;
  nodes.set({1, 3});  // 3 does not run any more
  const auto first = nodes.start(1);
  const auto second = nodes.start(2);
  CHECK(first->barrier("one", 1, duration::seconds(2)).wait().error() == casty::errc::timeout);

  nodes.set({1, 2});
  auto again = first->barrier("both", 2);
  second->barrier("both", 2).get();
  again.get();
  CHECK(first->members().size() == 2);
}

TEST_CASE("cluster/seed_names: a name with several addresses requires `required_quorum`") {
  named_nodes nodes;
  nodes.set({1, 2});

  CHECK_THROWS_WITH_AS(
      (void)nodes.start(1, 0),
      doctest::Contains("in seed_nodes has 2 addresses. If it stands for several nodes, set "
                        "required_quorum to more than half of them"),
      casty::error);
}

TEST_CASE("cluster/seed_names: a node that finds too few others fails to start, with the reason") {
  const std::string address = support::free_addresses(1)[0];
  casty::cluster_options alone = support::member_options({address}, 0, 1);
  alone.seed_nodes = {"localhost" + address.substr(address.find(':'))};
  alone.required_quorum = 2;
  alone.start_timeout = duration::seconds(1);

  CHECK_THROWS_WITH_AS(casty::clustered_actor_system{alone},
                       doctest::Contains("no cluster forms with fewer nodes than required_quorum"),
                       casty::error);
}

TEST_CASE("cluster/seed_names: each founder gets the spelling that its node advertises") {
  casty::cluster::seed_names seeds("Alpha:1", {"alpha:1", "BETA:1", "[0:0::1]:1"}, 0);

  CHECK(seeds.node_met("beta:1"));
  CHECK(seeds.node_met("[::1]:1"));
  CHECK(!seeds.node_met("beta:1"));
  CHECK(!seeds.node_met("ALPHA:1"));
  CHECK(!seeds.node_met("gamma:1"));

  CHECK(seeds.founders().addresses == std::vector<std::string>{"Alpha:1", "beta:1", "[::1]:1"});
}

TEST_CASE("cluster/seed_names: localhost beside a loopback address is a problem until it replies") {
  casty::cluster::seed_names seeds("127.0.0.1:1", {"localhost:2"}, 0);
  seeds.resolved("localhost:2", {"127.0.0.1:2"}, {});

  CHECK(seeds.problem().ends_with(
      "Write 127.0.0.1 in seed_nodes, or set host to localhost, on all nodes"));
  CHECK(seeds.loopback_problem(true).empty());
  (void)seeds.node_met("localhost:2");
  CHECK(seeds.problem().empty());
}

}  // namespace
