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

casty::behavior<support::Account> plain_account(std::int64_t balance) {
  return behaviors::receive<support::Account>(
      [balance](const Deposit& m) {
        m.reply_to.tell(balance + m.cents);
        return plain_account(balance + m.cents);
      },
      behaviors::ignore<support::GetBalance>);
}

TEST_CASE("sharding/storage/type_storage: by default, only event-sourced entities passivate") {
  casty::sharding_options options{.num_shards = 1};
  bool passivates_all = false;
  SUBCASE("the default") {}
  SUBCASE("the same time in the code") {
    options.passivate_after = 2min;
    passivates_all = true;
  }
  (void)simulation::run(
      {.nodes = 1, .length = {}}, [](simulation::node& /*node*/) {},
      [&](simulation::cluster& c) {
        std::map<std::string, int> starts;
        const auto entity = [&starts, journal = casty::in_memory_journal()](const std::string& id) {
          ++starts[id];
          return id == "stored" ? support::account(id, journal) : plain_account(0);
        };
        const auto accounts = c[0].system().spawn(behaviors::sharded(entity, options), "accounts");
        const auto deposit = [&](const char* id) {
          return c[0].system().ask<Deposit>(accounts[id], 1).get();
        };
        REQUIRE(deposit("stored") + deposit("plain") == 2);

        c.run_for(5min);

        CHECK(deposit("stored") == 2);
        CHECK(starts["stored"] == 2);
        CHECK(deposit("plain") == (passivates_all ? 1 : 2));
        c[0].stop();
      });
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

TEST_CASE("sharding/storage/type_storage: pinned shards refuse the empty disk after a power cut") {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    CAPTURE(seed);
    const bool has_replicated_type = seed % 2 == 0;
    const bool restarts_all = seed % 3 == 0;
    std::map<unsigned, casty::sharded_ref<support::Account>> accounts;
    const auto program = [&](simulation::node& node) {
      const casty::journal journal = node.journal("bank");
      const casty::sharding_options options{
          .num_shards = 2, .pinned_to = {simulation::address_of(1)}, .journal = journal};
      accounts.insert_or_assign(node.number(),
                                support::spawn_stored_accounts(node, journal, options));
      if (has_replicated_type) {
        const casty::journal copies = node.journal("copies");
        (void)support::spawn_stored_accounts(node, copies, support::in_streams.options_with(copies),
                                             "savings");
      }
    };
    simulation::options options = support::three_founders(seed);
    options.length = {};
    (void)simulation::run(options, program, [&](simulation::cluster& c) {
      const auto deposit = [&] {
        return c[1].system().ask<Deposit>(accounts.at(1)["a"], 100).within(30s).wait();
      };
      support::settle_shards(c);
      REQUIRE(deposit().value() == 100);
      if (restarts_all) {
        for (unsigned each = 0; each < 3; ++each) {
          c[each].kill();
          c[each].start();
        }
        support::settle_shards(c);
      }

      c[1].cut_power();
      c[1].wipe_disk();
      c[1].start();

      CHECK(support::error_text(deposit()).c_str() == doctest::Contains("is not the file"));
    });
  }
}

TEST_CASE("sharding/storage/type_storage: the other files of pinned shards reveal a lost one") {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    CAPTURE(seed);
    std::map<unsigned, casty::sharded_ref<support::Account>> accounts;
    const auto program = [&](simulation::node& node) {
      const casty::journal journal = node.journal("bank");
      const casty::sharding_options options{
          .num_shards = 1,
          .pinned_to = {simulation::address_of(1), simulation::address_of(2)},
          .journal = journal};
      accounts.insert_or_assign(node.number(),
                                support::spawn_stored_accounts(node, journal, options));
    };
    simulation::options options = support::three_founders(seed);
    options.length = {};
    (void)simulation::run(options, program, [&](simulation::cluster& c) {
      const auto deposit = [&] {
        return c[1].system().ask<Deposit>(accounts.at(1)["a"], 100).within(30s).wait();
      };
      support::settle_shards(c);
      REQUIRE(deposit().value() == 100);
      c.run_for(1s);

      for (unsigned each = 0; each < 3; ++each) {
        c[each].kill();
      }
      c[1].wipe_disk();
      for (unsigned each = 0; each < 3; ++each) {
        c[each].start();
      }

      CHECK(support::error_text(deposit()).c_str() == doctest::Contains("is not the file"));
    });
  }
}

}  // namespace
