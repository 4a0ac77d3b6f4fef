// The effects of options that differ between the nodes of a cluster, on the loopback.
#include "casty/cluster/system.hpp"

#include <mutex>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/sharding/sharded.hpp"
#include "support/loopback_members.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::clustered_actor_system;
using casty::duration;

struct Ping {
  casty::reply_to<int> reply_to;
};

casty::behavior<Ping> ponger() {
  return behaviors::receive<Ping>([](const Ping& m) {
    m.reply_to.tell(1);
    return behaviors::same;
  });
}

std::string port_of(const std::string& address) { return address.substr(address.rfind(':')); }

// The warnings of a node, with their fields that are texts.
class kept_warnings {
 public:
  void attach(casty::cluster_options& options) {
    options.log = casty::log_level::warning;
    options.log_to = [this](const casty::log_line& line) {
      const std::lock_guard lock(mutex_);
      text_ += line.text;
      for (const casty::log_field& each : line.fields) {
        if (each.value.type() == casty::log_value::kind::text) {
          text_ += " " + std::string(each.value.text());
        }
      }
    };
  }
  [[nodiscard]] bool contains(const std::string& part) {
    const std::lock_guard lock(mutex_);
    return text_.find(part) != std::string::npos;
  }

 private:
  std::mutex mutex_;
  std::string text_;
};

TEST_CASE(
    "cluster/system_options: a node warns of a raised key, and of times that are not its own") {
  const std::vector<std::string> addresses = support::free_addresses(2);
  kept_warnings of_founder;
  kept_warnings of_other;
  {
    casty::cluster_options founder = support::member_options(addresses, 0, 1);
    casty::cluster_options other = support::member_options(addresses, 1, 1);
    founder.required_quorum = 1;
    founder.config =
        casty::parse_config("[cluster.failure_detector]\nacceptable_heartbeat_pause_ms = 0.0");
    of_founder.attach(founder);
    of_other.attach(other);
    const clustered_actor_system first(founder);
    const clustered_actor_system second(other);
  }

  CHECK(of_founder.contains("another value cluster.failure_detector.acceptable_heartbeat_pause"));
  CHECK(!of_founder.contains("not its own"));
  CHECK(of_other.contains("not its own"));
}

TEST_CASE("cluster/system_options: a node joins a node without seeds that has entities") {
  clustered_actor_system first({.workers = 1, .log = casty::log_level::error});
  const auto entities =
      first.spawn(behaviors::sharded([](const std::string& /*id*/) { return ponger(); }), "pongs");

  const clustered_actor_system second({.seed_nodes = {first.address()},
                                       .required_quorum = 2,
                                       .workers = 1,
                                       .log = casty::log_level::error});

  CHECK(first.ask<Ping>(entities["a"]).get() == 1);
  CHECK(second.members().size() == 2);
}

TEST_CASE("cluster/system_options: seed_nodes and pinned_to may spell an address differently") {
  casty::cluster_options options = support::member_options(support::free_addresses(1), 0, 1);
  const std::string port = port_of(options.seed_nodes[0]);
  options.host = "LocalHost";
  options.seed_nodes = {"localhost" + port};
  clustered_actor_system node(options);

  const auto entities =
      node.spawn(behaviors::sharded([](const std::string& /*id*/) { return ponger(); },
                                    {.num_shards = 2, .pinned_to = {"LOCALHOST" + port}}),
                 "pongs");

  CHECK(node.ask<Ping>(entities["a"]).get() == 1);
  CHECK(node.address() == "LocalHost" + port);  // as stored logs and other nodes know it
}

TEST_CASE("cluster/system_options: localhost beside 127.0.0.1 is reported with the remedy") {
  casty::cluster_options options = support::member_options(support::free_addresses(1), 0, 1);
  options.host = "localhost";
  options.start_timeout = duration::milliseconds(100);
  const std::string remedy = "Write localhost in seed_nodes, or set host to 127.0.0.1";
  kept_warnings warnings;
  warnings.attach(options);

  CHECK_THROWS_WITH_AS(clustered_actor_system{options}, doctest::Contains(remedy.c_str()),
                       casty::error);
  CHECK(warnings.contains(remedy));
}

}  // namespace
