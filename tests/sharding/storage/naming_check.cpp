#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/sharded_accounts.hpp"

namespace naming_check_test {
namespace {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

using naming = std::function<std::string(const std::string& id)>;

naming behind(const std::string& prefix) {
  return [prefix](const std::string& id) { return prefix + id; };
}

casty::behavior<support::Account> account(const std::string& name, const casty::journal& journal) {
  const auto deposit = [](std::int64_t balance, const support::Deposit& m) {
    m.reply_to.tell(balance + m.cents);
    return behaviors::persisted(support::Deposited{m.cents});
  };
  const auto read = [](std::int64_t balance, const support::GetBalance& m) {
    m.reply_to.tell(balance);
    return behaviors::same;
  };
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = name,
      .journal = journal,
      .initial_state = std::int64_t{0},
      .on_event = casty::on_event<support::Deposited>(
          [](std::int64_t balance, support::Deposited e) { return balance + e.cents; }),
      .on_command = casty::on_command<support::Account>(deposit, read)});
}

// A program of the building blocks, which is deployed again and again.
struct Bank {
  naming name_of = behind("accounts/");
  casty::sharding_options options = {};
  bool is_in_memory = false;
  std::vector<std::optional<casty::sharded_ref<support::Account>>> accounts = {{}, {}, {}};
  simulation::cluster* nodes = nullptr;

  void start(simulation::node& node) {
    const casty::journal journal = is_in_memory ? casty::in_memory_journal() : node.journal("bank");
    const auto entity = [journal, named = name_of](const std::string& id) {
      return account(named(id), journal);
    };
    casty::sharding_options chosen = options;
    chosen.num_shards = 3;
    if (chosen.replication.replicas) {
      chosen.journal = journal;
    }
    accounts.at(node.number()) =
        node.system().spawn(behaviors::sharded(entity, chosen), "accounts");
  }
  // A rolling update.
  void deploy(naming changed) {
    name_of = std::move(changed);
    for (unsigned number = 0; number < nodes->size(); ++number) {
      (*nodes)[number].stop();
      (*nodes)[number].start();
      nodes->run_for(30s);
    }
  }
  // The balance, or the text of the error.
  [[nodiscard]] std::string deposit(const std::string& id) const try {
    casty::clustered_actor_system& system = (*nodes)[0].system();
    return std::to_string(
        system.ask<support::Deposit>(accounts.at(0).value()[id], 1).within(30s).get());
  } catch (const casty::error& refused) {
    return refused.what();
  }
  [[nodiscard]] bool refuses(const std::string& id, const std::string& former_name) const {
    const std::string outcome = deposit(id);
    INFO(outcome);
    CHECK(outcome.find("has its events under '" + former_name + "'") != std::string::npos);
    return outcome.find("set starts_empty") != std::string::npos;
  }
};

void run(Bank bank, unsigned count, const std::function<void(Bank&)>& scenario) {
  simulation::options options{.nodes = count, .node = {.log = casty::log_level::off}};
  for (unsigned number = 0; number < count; ++number) {
    options.node.seed_nodes.push_back(simulation::address_of(number));
  }
  (void)simulation::run(
      options, [&bank](simulation::node& node) { bank.start(node); },
      [&](simulation::cluster& nodes) {
        bank.nodes = &nodes;
        scenario(bank);
        bank.accounts.assign(3, std::nullopt);
      });
}

void with_each_storage(const std::function<void(Bank&)>& scenario) {
  run({}, 1, scenario);
  run({.options = {.replication = {.replicas = 2}}}, 3, scenario);
  run({.options = {.replication = {.replicas = 2}}, .is_in_memory = true}, 3, scenario);
}

TEST_CASE("sharding/storage/naming_check: a changed entity_id is refused, and the data stays") {
  with_each_storage([](Bank& bank) {
    REQUIRE(bank.deposit("alice") == "1");
    REQUIRE(bank.deposit("a/b c") == "1");

    bank.deploy(behind("account-"));
    CHECK(bank.refuses("alice", "accounts/alice"));
    CHECK(bank.refuses("a/b c", "accounts/a/b c"));
    CHECK(bank.deposit("bob") == "1");

    bank.deploy([](const std::string& id) { return "accounts/" + id + "/v2"; });
    CHECK(bank.deposit("carol") == "1");
    CHECK(bank.refuses("alice", "accounts/alice"));

    bank.deploy(behind("accounts/"));
    CHECK(bank.deposit("alice") == "2");
    CHECK(bank.refuses("bob", "account-bob"));
  });
}

TEST_CASE("sharding/storage/naming_check: starts_empty accepts the change, and is needed once") {
  with_each_storage([](Bank& bank) {
    REQUIRE(bank.deposit("alice") == "1");

    bank.options.starts_empty = true;
    bank.deploy(behind("v2/"));
    CHECK(bank.deposit("alice") == "1");

    bank.options.starts_empty = false;
    bank.deploy(behind("v2/"));
    CHECK(bank.deposit("alice") == "2");
  });
}

TEST_CASE("sharding/storage/naming_check: a new name_prefix must fit the former names") {
  run({}, 1, [](Bank& bank) {
    REQUIRE(bank.deposit("alice") == "1");

    bank.options.name_prefix = "bank/";
    bank.deploy(behind("bank/"));
    CHECK(bank.refuses("alice", "accounts/alice"));

    bank.options.name_prefix = "accounts/";
    bank.deploy(behind("accounts/"));
    CHECK(bank.deposit("alice") == "2");
  });
}

TEST_CASE("sharding/storage/naming_check: a program may derive its prefixes from the ids") {
  const naming in_buckets = [](const std::string& id) { return id.substr(0, 2) + "/" + id; };
  run({.name_of = in_buckets}, 1, [&](Bank& bank) {
    for (int round = 1; round <= 2; ++round) {
      for (int number = 0; number < 40 * round; ++number) {
        CHECK(bank.deposit(std::to_string(number)) == (round == 2 && number < 40 ? "2" : "1"));
      }
      bank.deploy(in_buckets);
    }
  });
}

TEST_CASE("sharding/storage/naming_check: a singleton with a changed entity_id is refused") {
  std::string name = "treasury";
  std::optional<casty::actor_ref<support::Account>> treasury;
  const auto start = [&](simulation::node& node) {
    const auto make = [name, journal = node.journal("bank")] { return account(name, journal); };
    treasury = node.system().spawn(behaviors::singleton(make), "treasury");
  };
  const simulation::options one_node{.nodes = 1, .node = {.log = casty::log_level::off}};
  (void)simulation::run(one_node, start, [&](simulation::cluster& nodes) {
    const auto deposit_as = [&](const std::string& changed) {
      name = changed;
      nodes[0].stop();
      nodes[0].start();
      return nodes[0].system().ask<support::Deposit>(treasury.value(), 1).within(30s).wait();
    };

    CHECK(deposit_as("treasury").value() == 1);
    CHECK_FALSE(deposit_as("vault").has_value());
    CHECK(deposit_as("treasury").value() == 2);
    treasury.reset();
  });
}

}  // namespace
}  // namespace naming_check_test
