// The effects of options that differ between the nodes of a cluster, on the loopback.
#include "casty/cluster/system.hpp"

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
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

TEST_CASE("cluster/system_options: two seeds in one string are refused with the cause") {
  CHECK_THROWS_WITH(casty::clustered_actor_system({.seed_nodes = {"127.0.0.1:1, 127.0.0.1:2"}}),
                    doctest::Contains("in seed_nodes contains a comma or a space"));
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

TEST_CASE("cluster/system_options: founders that each spell the other differently form a cluster") {
  const std::vector<std::string> addresses = support::free_addresses(2);
  casty::cluster_options one = support::member_options(addresses, 0, 2);
  casty::cluster_options other = support::member_options(addresses, 1, 2);
  one.host = other.host = "LocalHost";
  one.seed_nodes = {"localhost" + port_of(addresses[1])};
  other.seed_nodes = {"LOCALHOST" + port_of(addresses[0])};
  one.required_quorum = 0;

  const clustered_actor_system first(one);
  const clustered_actor_system second(other);

  CHECK(second.members().size() == 2);
}

TEST_CASE("cluster/system_options: lookup and address_map accept each spelling of an address") {
  const casty::log_level log = casty::log_level::error;
  const std::vector<std::string> addresses = support::free_addresses(2);
  const std::string& real = addresses[0];
  const std::string port = port_of(addresses[1]);  // nothing listens there
  casty::cluster_options behind_nat = support::member_options({real}, 0, 0);
  behind_nat.required_quorum = 0;
  behind_nat.advertise = "LocalHost" + port;
  clustered_actor_system server(behind_nat);
  clustered_actor_system client({.name = "test",
                                 .address_map = {{"LOCALHOST" + port, real}},
                                 .secret = "sesame",
                                 .workers = 1,
                                 .log = log});
  const auto local = server.spawn(ponger(), "pong");
  std::atomic<bool> was_lost = false;
  casty::event_stream events = client.event_stream();
  const casty::scoped_subscription watching(
      events, events.subscribe([&](const casty::node_lost& /*event*/) { was_lost = true; }));

  const auto found = client.lookup<Ping>("/user/pong", "localhost" + port).get();

  CHECK(client.ask<Ping>(found).get() == 1);
  CHECK(client.lookup<Ping>("/user/pong", "localhost" + port).get() == found);
  CHECK(server.lookup<Ping>("/user/pong", "localhost" + port).get() == local);
  CHECK(!was_lost);
}

TEST_CASE("cluster/system_options: a cluster of one shares the services from before its start") {
  const casty::service_key<Ping> key("pongs");
  clustered_actor_system first({.workers = 1, .log = casty::log_level::error});
  casty::receptionist(first).register_service(key, first.spawn(ponger()));
  first.barrier("start", 1).get();

  clustered_actor_system second(
      {.seed_nodes = {first.address()}, .workers = 1, .log = casty::log_level::error});
  const auto found = std::make_shared<std::promise<void>>();
  casty::receptionist(second).subscribe(
      key,
      second.spawn(behaviors::receive<casty::listing<Ping>>(
          [found](const casty::listing<Ping>& listed) -> casty::behavior<casty::listing<Ping>> {
            if (listed.empty()) {
              return behaviors::same;
            }
            found->set_value();
            return behaviors::stopped;
          })));

  CHECK(found->get_future().wait_for(std::chrono::seconds(60)) == std::future_status::ready);
}

}  // namespace
