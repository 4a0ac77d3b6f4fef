// The options that type_settings_precedence.cpp cannot observe, and the other forms of types.
#include "sharding/type_settings.hpp"

#include <functional>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "casty/sharding/hosting.hpp"
#include "casty/simulation.hpp"
#include "cluster/state/shard_table.hpp"

namespace type_settings_test {

namespace sharding = casty::sharding;
namespace simulation = casty::simulation;
using casty::clustered_actor_system;
using casty::sharding_options;

void with_configured_node(const std::function<void(clustered_actor_system&)>& check) {
  simulation::options options{.nodes = 1, .length = {}};
  options.node.storage = "memory";
  options.node.config = casty::parse_config(R"(
[defaults]
dispatcher = "blocking"
threads = 3
mailbox.capacity = 9
replication = { replicas = 1, serves_alone = true }
sharding = { num_shards = 7, running_max = 8, wait_max_seconds = 6 }
[actors.tuned]
threads = 4
replication = { replicas = 3, serves_alone = false }
)");
  (void)simulation::run(
      options, [](simulation::node& /*node*/) {},
      [&](simulation::cluster& c) { check(c[0].system()); });
}

bool serves_alone(const sharding::type_settings& settings) {
  return settings.replication && settings.replication->serves_alone;
}

TEST_CASE("sharding/type_settings: threads and serves_alone have the usual precedence") {
  with_configured_node([](clustered_actor_system& node) {
    const auto check_form = [&node](auto code) {
      CHECK(sharding::resolve(node, "plain", code).spawn.threads == 3);
      CHECK(sharding::resolve(node, "tuned", code).spawn.threads == 4);
      CHECK(serves_alone(sharding::resolve(node, "plain", code)));
      CHECK(!serves_alone(sharding::resolve(node, "tuned", code)));
      code.replication.serves_alone = true;
      CHECK(serves_alone(sharding::resolve(node, "tuned", code)));
    };

    check_form(casty::entity_options());
    check_form(sharding_options());
    CHECK(sharding::resolve(node, "tuned", sharding_options{.threads = 5}).spawn.threads == 5);
  });
}

TEST_CASE("sharding/type_settings: a singleton has one shard and one thread, and always runs") {
  with_configured_node([](clustered_actor_system& node) {
    const sharding::type_settings settings = sharding::resolve_singleton(node, "tuned", {});

    CHECK(settings.placement.num_shards == 1);
    CHECK(settings.spawn.threads == 1);
    CHECK(settings.limits.running_max == 0);
    CHECK(settings.passivate_after.count() == 0);
  });
}

TEST_CASE("sharding/type_settings: distributed data takes its shards and copies, but no limits") {
  with_configured_node([](clustered_actor_system& node) {
    const sharding_options code{.journal = node.storage()};

    const sharding::type_settings settings = sharding::resolve_data(node, "tuned", code);

    CHECK(settings.placement.num_shards == 7);
    CHECK((settings.replication && settings.replication->rules.replicas == 3));
    CHECK((settings.spawn.threads == 0 && settings.spawn.mailbox.capacity == 0));
    CHECK((settings.limits.running_max == 0 && !settings.expects_events));
  });
}

TEST_CASE("sharding/type_settings: a client takes the shards of the members, and keeps no copies") {
  with_configured_node([](clustered_actor_system& node) {
    casty::cluster::shard_definition definition;
    definition.num_shards = 100;

    const auto settings = sharding::resolve_for_client(node, "tuned", definition);

    CHECK(settings.placement.num_shards == 100);
    CHECK((!settings.replication && settings.spawn.threads == 0));
    CHECK((settings.limits.wait_max == casty::duration::seconds(6)));
  });
}

}  // namespace type_settings_test
