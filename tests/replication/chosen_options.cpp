// The options of replication, in the code and in casty.toml: their errors and their effects.
#include "replication/chosen_options.hpp"

#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "casty/sharding/detail/shard_number.hpp"
#include "config/resolving.hpp"
#include "support/folder.hpp"
#include "support/replicated_run.hpp"

namespace {

using namespace support::replicated;

casty::behavior<Tick> idle(const std::string& /*id*/) {
  return behaviors::receive<Tick>(behaviors::ignore<Tick>);
}

std::string error_of_spawn(simulation::node& node, const casty::sharding_options& options) {
  try {
    (void)node.system().spawn(behaviors::sharded(idle, options), "orders");
  } catch (const casty::error& refused) {
    return refused.code() == casty::errc::bad_argument ? refused.what() : "another code";
  }
  return {};
}

template <class Check>
void on_one_node(const std::string& config, const Check& check) {
  (void)simulation::run(
      {.nodes = 1, .length = {}, .node = {.config = casty::parse_config(config)}},
      [](simulation::node&) {}, [&](simulation::cluster& c) { check(c[0]); });
}

TEST_CASE("replication/chosen_options: spawn refuses impossible options, and names them") {
  const support::folder directory;
  const casty::journal unsynced =
      casty::sqlite_journal(directory.file("orders.db"), {.waits_for_disk = false});
  const auto any_owners = [](const auto& /*members*/, const numbers& owners) { return owners; };
  on_one_node("", [&](simulation::node& node) {
    const std::vector<std::pair<casty::sharding_options, std::string>> cases{
        {{.replication = {.replicas = 16}}, "replication.replicas of 'orders' is 16"},
        {{.replication = {.replicas = 1, .min_acks = 2}}, "min_acks of 'orders' is 2"},
        {{.replication = {.min_acks = 1}}, "but replicas is only 0"},
        {{.replication = {.replicas = 1, .ack_timeout = duration()}}, "ack_timeout of 'orders'"},
        {{.replication = {.replicas = 1, .ack_timeout = duration::seconds(56)}}, "at most 55 s"},
        {{.pinned_to = {"node0:1"}, .replication = {.replicas = 1}}, "pinned_to of 'orders'"},
        {{.strategy = any_owners, .replication = {.replicas = 1}}, "strategy of 'orders'"},
        {{.journal = unsynced, .replication = {.replicas = 1}}, "waits_for_disk"},
        {{.journal = node.shared_journal("all"), .replication = {.replicas = 1}}, "cannot keep"}};

    for (const auto& [options, part] : cases) {
      const std::string text = error_of_spawn(node, options);
      CHECK_MESSAGE(text.find(part) != std::string::npos, text);
    }
    CHECK(error_of_spawn(node, {.replication = {.replicas = 1}}).empty());
  });
}

TEST_CASE("replication/chosen_options: spawn refuses a file with another number of shards") {
  drawn_run drawn(1);
  drawn.program = {};
  simulation::disk_image image;
  (void)run_drawn(drawn, [&](checked_run& run) {
    run.expect_all_copies();
    run.c[2].kill();
    image = run.c[2].save_disk();
  });

  on_one_node("", [&](simulation::node& node) {
    node.kill();
    node.restore_disk(image);
    node.start();
    const casty::sharding_options options{
        .num_shards = 4, .journal = node.journal("lists.db"), .replication = {.replicas = 1}};
    CHECK_THROWS_WITH((void)node.system().spawn(behaviors::sharded(idle, options), type_name),
                      doctest::Contains("num_shards"));
  });
}

TEST_CASE(
    "replication/chosen_options: the code precedes the entry of a type, and that the defaults") {
  const casty::configuration config = casty::parse_config(R"(
[defaults.replication]
replicas = 2
min_acks = 1
ack_timeout_seconds = 7.0
[actors.orders]
replication = { replicas = 3, min_acks = 2 }
[actors.cache]
replication = { replicas = 0 }
)");
  const auto choose = [&](const std::string& name, const casty::replication_options& code = {}) {
    return casty::replication::choose_options(
        {.name = name}, code, casty::detail::own_settings_for(config, name).replication,
        config.defaults.replication, std::nullopt);
  };
  using rules = casty::cluster::replication_rules;

  CHECK(choose("other").value().rules == rules{2, 1});
  CHECK(choose("orders").value().rules == rules{3, 2});
  CHECK(choose("orders").value().ack_timeout == duration::seconds(7));
  CHECK(choose("orders", {.min_acks = 0}).value().rules == rules{3, 0});
  CHECK_FALSE(choose("cache").has_value());
  CHECK_FALSE(choose("other", {.replicas = 0}).has_value());
}

TEST_CASE("replication/chosen_options: the defaults spare pinned types, and those in a database") {
  on_one_node("[defaults.replication]\nreplicas = 2\n", [](simulation::node& node) {
    CHECK(error_of_spawn(node, {.pinned_to = {"node0:1"}}).empty());
  });
  on_one_node("[defaults.replication]\nreplicas = 2\n", [](simulation::node& node) {
    CHECK(error_of_spawn(node, {.journal = node.shared_journal("all")}).empty());
  });
}

TEST_CASE(
    "replication/chosen_options: the key num_shards applies while the option has its default") {
  const std::string config =
      "[defaults.sharding]\nnum_shards = 8\n[actors.orders]\nsharding = { num_shards = 5 }\n";
  on_one_node(config, [](simulation::node& node) {
    casty::clustered_actor_system& system = node.system();

    CHECK(system.spawn(behaviors::sharded(idle), "orders").num_shards() == 5);
    CHECK(system.spawn(behaviors::sharded(idle), "others").num_shards() == 8);
    CHECK(system.spawn(behaviors::sharded(idle, {.num_shards = 3}), "few").num_shards() == 3);
  });
}

TEST_CASE("replication/chosen_options: the keys give copies, refuse writes, and end their wait") {
  drawn_run drawn(1);
  drawn.program = {.replication = {}, .has_clients = false};
  drawn.options.node.config = casty::parse_config(
      "[actors.lists.replication]\nreplicas = 2\nmin_acks = 2\nack_timeout_seconds = 2.5\n");
  (void)run_drawn(drawn, [](checked_run& run) {
    simulation::cluster& c = run.c;
    run.expect_service();
    c.run_for(duration::seconds(3));
    const std::uint32_t shard = casty::detail::shard_number("0", 3);
    REQUIRE(run.in_sync(shard).size() == 3);
    const unsigned owner = run.owner_of(shard);
    c[(owner + 1) % 3].set_disk(simulation::disk_state::full);
    const duration began_at = c.now();

    const auto reply = c[owner].system().ask<Append>(run.seen.list_at(owner, 0), 1U, 0U).wait();

    REQUIRE_FALSE(reply);
    CHECK(reply.error() == casty::errc::persist_failed);
    CHECK(c.now() - began_at >= duration::milliseconds(2500));
    CHECK(c.now() - began_at < duration::milliseconds(2700));
  });
}

}  // namespace
