// The effects of `name_prefix` and `descendant_separator`.
#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/projected_accounts.hpp"
#include "support/recorded_log.hpp"

namespace {

using namespace std::chrono_literals;
namespace simulation = casty::simulation;

// The entity "alias" takes another name. The entities "parent" and "careless" have a child.
casty::behavior<support::Account> named_account(const std::string& id,
                                                const casty::journal& journal) {
  return casty::behaviors::setup<support::Account>(
      [id, journal](casty::actor_context<support::Account>& ctx) {
        if (id == "parent" || id == "careless") {
          ctx.spawn(support::account(id + (id == "parent" ? "#audit" : "-audit"), journal))
              .tell(support::Deposit{1, casty::ignored});
        }
        return support::account(id == "alias" ? "other" : id, journal);
      });
}

TEST_CASE("sharding/storage/shard_access: only names that fit name_prefix start, and are listed") {
  for (const support::account_storage& storage : {support::in_streams, support::in_database}) {
    support::recorded_log log;
    const auto program = [&](simulation::node& node, support::projected_bank& bank) {
      const casty::journal journal = storage.journal_of(node);
      casty::sharding_options options = storage.options_with(journal);
      options.descendant_separator = "#";
      const auto entity = [journal](const std::string& id) { return named_account(id, journal); };
      bank.accounts.insert_or_assign(
          node.number(),
          node.system().spawn(casty::behaviors::sharded(entity, options), "accounts"));
      bank.project(node.number());
    };
    const auto scenario = [&](simulation::cluster& c, support::projected_bank& bank) {
      support::settle_shards(c);
      const auto deposit = [&](const char* id) {
        return c[0].system().ask<support::Deposit>(bank.accounts.at(0)[id], 1).wait();
      };

      CHECK(deposit("parent").has_value());
      CHECK(deposit("alias").error() == casty::errc::start_failed);
      CHECK(deposit("a#b").error() == casty::errc::start_failed);

      CHECK(log.has_in_field("it must be name_prefix 'accounts/' and the id"));
      CHECK(bank.accounts.at(1).ids().get().entries == std::vector<std::string>{"parent"});
      CHECK(bank.models.are_equal_to({{"accounts/parent", 1}, {"accounts/parent#audit", 1}}));
      if (!storage.is_in_database) {
        (void)deposit("careless");
        c.run_for(1s);
        CHECK(log.has_in_field("that of a descendant begins with that of its entity"));
      }
    };
    (void)simulation::run<support::projected_bank>(log.with(support::three_founders(1)), program,
                                                   scenario);
  }
}

TEST_CASE("sharding/storage/shard_access: spawn refuses prefixes that overlap in one journal") {
  const auto scenario = [](simulation::cluster& c) {
    const casty::journal journal = c[0].shared_journal("bank");
    const auto spawn = [&](const char* type, const casty::journal& store, const char* prefix) {
      (void)support::spawn_stored_accounts(
          c[0], store, {.num_shards = 1, .journal = store, .name_prefix = prefix}, type);
    };
    spawn("first", journal, "bank/");

    for (const char* const prefix : {"", "bank/", "bank/old/"}) {
      CHECK_THROWS_WITH(spawn("second", journal, prefix), doctest::Contains("neither may begin"));
    }
    CHECK_NOTHROW(spawn("second", journal, "banks/"));
    CHECK_NOTHROW(spawn("third", c[0].shared_journal("other"), "bank/"));
    CHECK_THROWS_WITH(support::spawn_stored_accounts(c[0], journal, {.descendant_separator = "#"}),
                      doctest::Contains("needs name_prefix"));
  };
  (void)simulation::run(support::three_founders(1), [](simulation::node& /*node*/) {}, scenario);
}

}  // namespace
