// Errors and warnings that name a mistake, or the reason of a failure.
#include "casty/sharding/sharded.hpp"

#include <cstddef>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "casty/sharding/client_types.hpp"
#include "support/faulty_journal.hpp"
#include "support/recorded_log.hpp"
#include "support/stored_accounts.hpp"

namespace sharded_mistakes_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using casty::errc;
using doctest::Contains;
using support::Account;
using support::Deposit;
using support::error_text;
using support::GetBalance;

class PickyJournal : public faulty_journal {
 public:
  PickyJournal() : faulty_journal(casty::in_memory_journal()) {}

  void persist_as(const casty::journal_writer& /*writer*/, std::string_view entity,
                  std::uint64_t /*previous*/, std::vector<casty::stored_value> /*events*/,
                  casty::reply_to<casty::journal_status> done) override {
    done.tell({errc::full, "no space for " + std::string(entity)});
  }
  void load(std::string_view entity, std::uint64_t previous, std::size_t count_max,
            casty::reply_to<casty::event_page> done) override {
    if (entity.starts_with("accounts/bad")) {
      done.tell({.status = {errc::corrupt, "page 7 is damaged"}, .events = {}});
    } else {
      faulty_journal::load(entity, previous, count_max, std::move(done));
    }
  }
};

struct State {
  std::shared_ptr<PickyJournal> journal = std::make_shared<PickyJournal>();
  std::map<unsigned, casty::sharded_ref<Account>> accounts;
};

// The scenario runs for the owner, for two other members, and for a client.
void from_each_node(void (*scenario)(simulation::node& node,
                                     const casty::sharded_ref<Account>& accounts, State& state)) {
  simulation::options options = support::three_founders(1, 4);
  options.clients = 1;
  const auto program = [](simulation::node& node, State& state) {
    const auto entity = [&state](const std::string& id) {
      if (id == "throws") {
        throw std::runtime_error("hunter2");
      }
      return support::account(id, state.journal);
    };
    if (!node.is_client()) {
      state.accounts.emplace(
          node.number(),
          node.system().spawn(behaviors::sharded(entity, {.num_shards = 1}), "accounts"));
    }
  };
  (void)simulation::run<State>(options, program, [&](simulation::cluster& c, State& state) {
    c.run_for(duration::seconds(8));
    state.accounts.emplace(3, c[3].client().sharded<Account>("accounts").get());
    for (unsigned each = 0; each < c.size(); ++each) {
      CAPTURE(each);
      scenario(c[each], state.accounts.at(each), state);
    }
  });
}

TEST_CASE("sharding/sharded: persist_failed has the reason of the journal, on each node") {
  from_each_node([](simulation::node& node, const auto& accounts, State& state) {
    const auto plain = node.system().spawn(support::account("plain", state.journal), "plain");

    auto first = node.system().ask<Deposit>(accounts["a"], 1);
    auto second = node.system().ask<Deposit>(accounts["b"], 1);

    CHECK(error_text(second.wait()).c_str() == Contains(":1: full: no space for accounts/b"));
    CHECK(error_text(first.wait()).c_str() == Contains(":1: full: no space for accounts/a"));
    state.journal->fail_with({errc::full, "no space"});
    CHECK(error_text(node.system().ask<Deposit>(plain, 1).wait()) ==
          "casty: persist_failed: Deposit to /user/plain: full: no space");
  });
}

TEST_CASE("sharding/sharded: start_failed has the reason of the journal, on each node") {
  from_each_node([](simulation::node& node, const auto& accounts, State& /*state*/) {
    const auto entity = accounts["bad" + std::to_string(node.number())];
    const auto text_from = [&](const auto& receiver) {
      return error_text(node.system().ask<GetBalance>(receiver).wait());
    };

    // The first request waits in the mailbox. The shard refuses the others.
    for (const std::string& each :
         {text_from(entity), text_from(entity), text_from(entity.exactly_once())}) {
      CAPTURE(each);
      CHECK(each.starts_with("casty: start_failed: GetBalance to entity"));
      CHECK(each.ends_with("page 7 is damaged"));
    }
    CHECK(text_from(accounts["throws"]).ends_with("the log of that node has its text"));
  });
}

struct Bank {
  std::string config = {};
  casty::sharding_options options = {.num_shards = 1};
  bool has_events = true;
};

// All nodes spawn "accounts", and the last one also "account".
support::recorded_log log_of(const Bank& bank) {
  support::recorded_log log;
  simulation::options options = log.with(support::three_founders(1));
  options.node.config = casty::parse_config(bank.config, "casty.toml");
  const auto program = [&](simulation::node& node, State& state) {
    const auto entity = [&, journal = casty::in_memory_journal()](
                            const std::string& id) -> casty::behavior<Account> {
      if (bank.has_events) {
        return support::account(id, journal);
      }
      return behaviors::receive<Account>([](const Deposit& /*m*/) { return behaviors::same; },
                                         [](const GetBalance& /*m*/) { return behaviors::same; });
    };
    state.accounts.emplace(
        node.number(), node.system().spawn(behaviors::sharded(entity, bank.options), "accounts"));
    if (node.number() == 2) {
      node.system().spawn(behaviors::sharded(entity, {.num_shards = 1}), "account");
    }
  };
  (void)simulation::run<State>(options, program, [&](simulation::cluster& c, State& state) {
    support::settle_shards(c);
    state.accounts.at(0)["a"].tell(Deposit{1, casty::ignored});
    c.run_for(duration::seconds(15));
  });
  return log;
}

TEST_CASE("sharding/sharded: each node warns once of an entry of [actors] that misses its type") {
  constexpr const char* warning = "intended effect";
  const std::string replicas = "]\nreplication.replicas = 1\n";

  const auto misspelled = log_of({"\n[actors.acounts" + replicas});

  CHECK(misspelled.count(warning) == 3);
  CHECK(
      misspelled.has_in_field("casty.toml:2:9: [actors.acounts] applies to no type of the cluster, "
                              "and the type 'accounts' has no entry"));
  CHECK(log_of({"[actors.bank" + replicas + "[actors.accounts2" + replicas + "[actors.account]"})
            .count(warning) == 0);
  CHECK(log_of({"[actors.account" + replicas + "[actors.acounts]\nmailbox.capacity = 9"})
            .count(warning) == 0);
  CHECK(log_of({"[actors.'account.'" + replicas}).count(warning) == 0);
}

TEST_CASE("sharding/sharded: a node warns of chosen replicas for entities without events") {
  constexpr const char* warning = "none of its entities";
  const casty::sharding_options replicated{.num_shards = 1, .replication = {.replicas = 1}};
  const std::string replicas = ".replication]\nreplicas = 1";

  CHECK(log_of({.options = replicated, .has_events = false}).count(warning) == 1);
  CHECK(log_of({.config = "[actors.accounts" + replicas, .has_events = false}).count(warning) == 1);
  CHECK(log_of({.config = "[defaults" + replicas, .has_events = false}).count(warning) == 0);
  CHECK(log_of({.options = replicated}).count(warning) == 0);
}

TEST_CASE("sharding/sharded: an error names the stored definition of an earlier run") {
  const std::string address = simulation::address_of(0);
  const auto program = [&](simulation::node& node, State& state) {
    state.accounts.insert_or_assign(
        0, support::spawn_stored_accounts(node, node.journal("bank"),
                                          {.num_shards = node.starts(), .pinned_to = {address}}));
  };
  const auto scenario = [](simulation::cluster& c, State& state) {
    support::settle_shards(c);
    c[0].kill();
    c[0].start();
    support::settle_shards(c);

    CHECK(
        error_text(c[0].system().ask<GetBalance>(state.accounts.at(0)["a"]).wait()).c_str() ==
        Contains("in data_dir or in the log store, has the type from an earlier run for 1 shards"));
  };
  (void)simulation::run<State>({.nodes = 1, .node = {.seed_nodes = {address}, .data_dir = "state"}},
                               program, scenario);
}

TEST_CASE("sharding/sharded: errors escape a name, and bad_name states the rule") {
  CHECK_THROWS_WITH(casty::actor_system({.name = "a\x1B"}),
                    Contains("'a\\x1B' is not a valid name of a system; use 1 to 127"));
  from_each_node([](simulation::node& node, const auto& /*accounts*/, State& state) {
    if (node.number() != 0) {
      return;
    }
    const Contains rule("'a\\n\\xFF' is not a valid name; use at most 127 ASCII letters");
    auto& system = node.system();

    CHECK_THROWS_WITH(support::spawn_stored_accounts(node, state.journal, {}, "a\n\xFF"), rule);
    CHECK_THROWS_WITH((void)system.barrier("a\n\xFF", 2, duration::seconds(1)).get(),
                      Contains("'a\\n\\xFF' for 2 parties"));
    CHECK_THROWS_WITH((void)system.lookup<Account>("/user/\x1B", simulation::address_of(1)).get(),
                      Contains("/user/\\x1B"));
  });
}

}  // namespace sharded_mistakes_test
