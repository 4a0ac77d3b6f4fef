// Ordinary steps that would lose the state of entities without a word.
#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include <doctest/doctest.h>

#include "support/recorded_log.hpp"
#include "support/stored_accounts.hpp"

namespace {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using support::Deposit;

std::size_t idle_warnings(bool is_event_sourced, const casty::sharding_options& options) {
  support::recorded_log log;
  simulation::options one_node = log.with({.nodes = 1, .length = {}});
  one_node.node.seed_nodes = {simulation::address_of(0)};
  (void)simulation::run(
      one_node, [](simulation::node& /*node*/) {},
      [&](simulation::cluster& c) {
        const auto entity = [&, journal = casty::in_memory_journal()](const std::string& id) {
          return is_event_sourced
                     ? support::account(id, journal)
                     : behaviors::receive<support::Account>(behaviors::ignore<Deposit>,
                                                            behaviors::ignore<support::GetBalance>);
        };
        const auto accounts = c[0].system().spawn(behaviors::sharded(entity, options), "accounts");
        accounts["a"].tell(Deposit{1, casty::ignored});
        accounts["b"].tell(Deposit{1, casty::ignored});
        c.run_for(5min);
      });
  return log.count("an idle entity stops, and loses its state");
}

TEST_CASE("sharding/storage/type_storage: the default passivation of a plain entity warns once") {
  CHECK(idle_warnings(false, {.num_shards = 2}) == 1);
  CHECK(idle_warnings(false, {.num_shards = 2, .passivate_after = 1min}) == 0);
  CHECK(idle_warnings(true, {.num_shards = 2}) == 0);
}

TEST_CASE("sharding/storage/type_storage: pinned shards wait for their file, unless starts_empty") {
  support::recorded_log log;
  std::map<unsigned, casty::sharded_ref<support::Account>> accounts;
  std::string file = "bank";
  bool starts_empty = false;
  const auto program = [&](simulation::node& node) {
    const casty::journal journal = node.journal(file);
    const casty::sharding_options options{.num_shards = 2,
                                          .pinned_to = {simulation::address_of(1)},
                                          .journal = journal,
                                          .starts_empty = starts_empty};
    accounts.insert_or_assign(node.number(),
                              support::spawn_stored_accounts(node, journal, options));
  };
  const auto scenario = [&](simulation::cluster& c) {
    const auto deposit_with = [&](const std::string& name) {
      file = name;
      c[1].stop();
      c[1].start();
      support::settle_shards(c);
      return c[0].system().ask<Deposit>(accounts.at(0)["a"], 1).wait();
    };
    support::settle_shards(c);
    CHECK(deposit_with("bank").value() == 1);

    CHECK(support::error_text(deposit_with("bnak")).c_str() ==
          doctest::Contains("not the file that has the pinned shards of 'accounts'"));
    CHECK(log.count("the entities of pinned shards cannot start") == 1);
    CHECK(deposit_with("bank").value() == 2);
    starts_empty = true;
    CHECK(deposit_with("new").value() == 1);
  };
  simulation::options options = log.with(support::three_founders(1));
  options.length = {};
  (void)simulation::run(options, program, scenario);
}

}  // namespace
