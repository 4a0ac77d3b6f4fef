// The precedence of the code, `[actors.TYPE]`, `[defaults]` and the built-in values, for both forms
// of entities. The tables read the values of a running type, however casty has computed them.
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "casty/simulation.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/shard_runner.hpp"
#include "support/till_program.hpp"

namespace precedence_test {

using namespace std::chrono_literals;
namespace simulation = casty::simulation;
namespace tills = support::tills;

using values = std::map<std::string, std::int64_t>;
constexpr std::int64_t none = -1;

values values_of(const casty::sharding::shard_type& type) {
  const auto seconds = [](casty::duration span) { return span.count() / 1'000'000'000; };
  const auto& limits = type.storage->limits().chosen();
  const auto& layout = type.storage->layout();
  const auto& supervision = type.entities->supervision();
  const auto entity = type.entities->of_entity("a", false);
  static const casty::cluster::replication_rules unreplicated;
  const auto view =
      layout.has_streams() ? type.storage->services().copies.view_of(type.name) : nullptr;
  const auto& rules = view != nullptr ? view->rules : unreplicated;
  return {{"num_shards", layout.num_shards},
          {"prefix_bytes", layout.name_prefix ? std::ssize(*layout.name_prefix) : none},
          {"checks_prefix", type.storage->checks_prefix_in_streams()},
          {"expects_events", type.storage->begin_event_check()},
          {"passivate_after", seconds(type.passivate_after)},
          {"replicas", rules.replicas},
          {"min_acks", rules.min_acks ? *rules.min_acks : none},
          {"capacity", entity.mailbox.capacity},
          {"drops_oldest", entity.mailbox.overflow == casty::overflow::drop_oldest},
          {"has_pool", entity.pool != nullptr},
          {"max_restarts", supervision ? supervision->max_restarts : none},
          {"skips_late", limits.skips_late},
          {"wait_max", seconds(limits.wait_max)},
          {"waking_max", limits.waking_max},
          {"running_max", limits.running_max},
          {"reminders_max", limits.messages.reminders_max},
          {"deliveries_max", limits.messages.deliveries_max},
          {"stored_bytes_max", limits.messages.stored_bytes_max},
          {"keep_keys_for", seconds(limits.messages.keep_keys_for)},
          {"keys_max", limits.messages.keys_max}};
}

using start = std::function<void(casty::clustered_actor_system&, tills::outside&)>;

start hosted(const casty::entity_options& code = {}) {
  return [code](casty::clustered_actor_system& node, tills::outside& world) {
    (void)tills::host_tills(node, world, code);
  };
}

start sharded(const casty::sharding_options& code = {}) {
  return [code](casty::clustered_actor_system& node, tills::outside& /*world*/) {
    casty::sharding_options options = code;
    options.journal = node.storage();
    (void)node.spawn(tills::older_tills("t/", options), "tills");
  };
}

struct outcome {
  values chosen;
  std::string refusal;
};

outcome run(const casty::configuration& config, const start& start_type,
            const std::string& storage = "memory") {
  tills::outside world;
  outcome found;
  simulation::options options{.nodes = 1, .length = {}};
  options.node.config = config;
  options.node.storage = storage;
  const auto read = [&found](const casty::sharding::shard_runner& runner) {
    found.chosen = values_of(runner.type());
  };
  const auto scenario = [&](simulation::cluster& c) {
    try {
      start_type(c[0].system(), world);
    } catch (const casty::error& refused) {
      found.refusal = refused.what();
      return;
    }
    c.run_for(5s);
    casty::sharding::tell(
        casty::sharding::find_shard_actor(casty::detail::shards_of(c[0].system()), "tills", "a"),
        casty::sharding::runner_event(read));
    c.run_for(10ms);
  };
  (void)simulation::run(options, [](simulation::node& /*node*/) {}, scenario);
  return found;
}

values chosen(const std::string& file, const start& start_type,
              const std::string& storage = "memory") {
  const outcome found = run(casty::parse_config(file), start_type, storage);
  REQUIRE(found.refusal == "");
  return found.chosen;
}

std::string with_defaults() {
  return R"(
[defaults]
mailbox = { capacity = 10, overflow = "drop_oldest" }
supervision.max_restarts = 11
dispatcher = "blocking"
replication = { replicas = 3, min_acks = 1 }
[defaults.sharding]
num_shards = 4
skips_late = false
wait_max_seconds = 12
waking_max = 13
running_max = 14
reminders_max = 15
deliveries_max = 16
stored_bytes_max = 1700
keep_keys_for_seconds = 18
keys_max = 19
[actors.others.sharding]
keys_max = 99
)";
}

std::string with_entry() {
  return with_defaults() + R"(
[actors.tills]
mailbox.capacity = 20
supervision.max_restarts = 21
dispatcher = "shared"
replication = { replicas = 4, min_acks = 2 }
[actors.tills.sharding]
num_shards = 5
skips_late = true
wait_max_seconds = 22
waking_max = 23
running_max = 24
reminders_max = 25
deliveries_max = 26
stored_bytes_max = 2700
keep_keys_for_seconds = 28
keys_max = 29
)";
}

template <class Options>
Options with_all_set(Options code) {
  code.num_shards = 6;
  code.name_prefix = "t/";
  code.passivate_after = 7s;
  code.replication = {.replicas = 5, .min_acks = 3};
  code.mailbox = {.capacity = 30};
  code.skips_late = true;
  code.wait_max = 32s;
  code.waking_max = 33;
  code.running_max = 34;
  code.reminders_max = 35;
  code.deliveries_max = 36;
  code.stored_bytes_max = 3700;
  code.keep_keys_for = 38s;
  code.keys_max = 39;
  return code;
}

// The values that a plain field cannot tell from "not set", or that turn a feature off.
template <class Options>
Options with_zeros(Options code) {
  code.num_shards = 100;
  code.name_prefix = "";
  code.passivate_after = 0s;
  code.replication = {.replicas = 0, .min_acks = 0};
  code.mailbox = {.capacity = 0};
  code.skips_late = false;
  code.wait_max = 0s;
  code.waking_max = 0;
  code.running_max = 0;
  return code;
}

// Each of the first four columns adds a source to the column before it. `zeros` replaces `code`.
struct row {
  std::string option;
  std::int64_t built_in, defaults, entry, code, zeros;
};

void check_table(const std::vector<row>& table, const start& plain, const start& all_set,
                 const start& all_zero) {
  const values built_in = chosen("", plain);
  const values defaults = chosen(with_defaults(), plain);
  const values entry = chosen(with_entry(), plain);
  const values code = chosen(with_entry(), all_set);
  const values zeros = chosen(with_entry(), all_zero);

  CHECK(table.size() == built_in.size());
  for (const row& each : table) {
    CAPTURE(each.option);
    CHECK(built_in.at(each.option) == each.built_in);
    CHECK(defaults.at(each.option) == each.defaults);
    CHECK(entry.at(each.option) == each.entry);
    CHECK(code.at(each.option) == each.code);
    CHECK(zeros.at(each.option) == each.zeros);
  }
}

TEST_CASE("sharding/type_settings: each option of a hosted type has its precedence") {
  const std::vector<row> table{
      {"num_shards", 100, 4, 5, 6, 100},
      {"prefix_bytes", 6, 6, 6, 2, 0},
      {"checks_prefix", 1, 1, 1, 1, 0},
      {"expects_events", 1, 0, 1, 1, 0},
      {"passivate_after", 120, 120, 120, 7, 0},
      {"replicas", 2, 3, 4, 5, 0},
      {"min_acks", none, 1, 2, 3, none},
      {"capacity", 0, 10, 20, 30, 0},
      {"drops_oldest", 0, 1, 1, 1, 0},
      {"has_pool", 0, 1, 0, 0, 0},
      {"max_restarts", none, none, 21, 21, 21},
      {"skips_late", 1, 0, 1, 1, 0},
      {"wait_max", 2, 12, 22, 32, 0},
      {"waking_max", 64, 13, 23, 33, 0},
      {"running_max", 100'000, 14, 24, 34, 0},
      {"reminders_max", 1000, 15, 25, 35, 25},
      {"deliveries_max", 10'000, 16, 26, 36, 26},
      {"stored_bytes_max", 16'777'216, 1700, 2700, 3700, 2700},
      {"keep_keys_for", 86'400, 18, 28, 38, 28},
      {"keys_max", 100'000, 19, 29, 39, 29},
  };

  check_table(table, hosted(), hosted(with_all_set(casty::entity_options())),
              hosted(with_zeros(casty::entity_options())));
}

TEST_CASE("sharding/type_settings: each option of behaviors::sharded has its precedence") {
  const std::vector<row> table{
      {"num_shards", 100, 4, 5, 6, 100},
      {"prefix_bytes", none, none, none, 2, 0},
      {"checks_prefix", 0, 0, 0, 0, 0},
      {"expects_events", 0, 0, 1, 1, 0},
      {"passivate_after", 120, 120, 120, 7, 0},
      {"replicas", 0, 3, 4, 5, 0},
      {"min_acks", none, 1, 2, 3, none},
      {"capacity", 0, 10, 20, 30, 0},
      {"drops_oldest", 0, 1, 1, 1, 0},
      {"has_pool", 0, 1, 0, 1, 0},
      {"max_restarts", none, none, 21, 31, 21},
      {"skips_late", 1, 0, 1, 1, 0},
      {"wait_max", 2, 12, 22, 32, 0},
      {"waking_max", 0, 13, 23, 33, 23},
      {"running_max", 100'000, 14, 24, 34, 0},
      {"reminders_max", 1000, 15, 25, 35, 25},
      {"deliveries_max", 10'000, 16, 26, 36, 26},
      {"stored_bytes_max", 16'777'216, 1700, 2700, 3700, 2700},
      {"keep_keys_for", 86'400, 18, 28, 38, 28},
      {"keys_max", 100'000, 19, 29, 39, 29},
  };
  casty::sharding_options code{.dispatcher = casty::dispatcher::blocking};
  code.supervision = casty::one_for_one_strategy{.max_restarts = 31};

  check_table(table, sharded(), sharded(with_all_set(code)),
              sharded(with_zeros(casty::sharding_options())));
}

TEST_CASE("sharding/type_settings: the entry of an id ranks between the type and the defaults") {
  const std::string of_id = "[actors.a]\nmailbox.capacity = 40\ndispatcher = 'shared'\n";

  for (const start& form : {hosted(), sharded()}) {
    const values over_defaults = chosen(with_defaults() + of_id, form);
    CHECK(over_defaults.at("capacity") == 40);
    CHECK(over_defaults.at("has_pool") == 0);
    CHECK(chosen(with_entry() + of_id, form).at("capacity") == 20);
  }
}

TEST_CASE("sharding/type_settings: some options turn off the defaults of others") {
  const values remembered =
      chosen(with_entry(), sharded({.remember_in = casty::in_memory_journal()}));

  CHECK(remembered.at("running_max") == 0);
  CHECK(remembered.at("passivate_after") == 0);
  CHECK(remembered.at("expects_events") == 0);
  CHECK(chosen(with_defaults(), sharded({.pinned_to = {"node0:1"}})).at("replicas") == 0);
  CHECK(chosen(with_defaults(), hosted({.starts_empty = true})).at("checks_prefix") == 0);
  for (const start& form : {hosted({.num_shards = 2}), sharded({.num_shards = 2})}) {
    CHECK(chosen("", form, "postgresql://simulated").at("replicas") == 0);
    CHECK(chosen(with_defaults(), form, "postgresql://simulated").at("replicas") == 0);
    CHECK(chosen("defaults.replication.replicas = 0", form).at("replicas") == 0);
  }
}

// All three values are too large, so the error shows which one has won.
TEST_CASE("sharding/type_settings: ack_timeout comes from the code, the type, or the defaults") {
  casty::configuration config = casty::parse_config("actors.tills.replication.replicas = 1");
  const auto check = [&config](const casty::replication_options& code, const std::string& part) {
    for (const start& form : {hosted({.replication = code}), sharded({.replication = code})}) {
      const std::string refusal = run(config, form).refusal;
      CHECK_MESSAGE(refusal.find(part) != std::string::npos, refusal);
    }
  };

  config.defaults.replication.ack_timeout_seconds = 56;
  check({}, "is 56000 ms");
  config.actors.at(0).settings.replication.ack_timeout_seconds = 57;
  check({}, "is 57000 ms");
  check({.ack_timeout = 58s}, "is 58000 ms");
}

}  // namespace precedence_test
