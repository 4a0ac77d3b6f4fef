// Rolling updates and rollbacks of event-sourced entities, under load.
#include "casty/sharding/sharded.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/recorded_log.hpp"
#include "support/seed_range.hpp"
#include "support/simulated_members.hpp"
#include "support/versioned_bank.hpp"

// Members compare the names of their protocols. In two real builds, these are one type.
template <>
inline constexpr std::string_view casty::meta::type_name<versioned::Second::Account> =
    casty::meta::type_name<versioned::First::Account>;

namespace sharded_updates_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using casty::errc;
using versioned::First;
using versioned::Second;

constexpr unsigned accounts = 8;

struct Totals {
  std::int64_t balance = 0;
  std::int64_t fees = 0;
};

// The number of cents identifies a deposit, and its account.
struct Bank {
  using Ask = std::function<void(unsigned account, std::int64_t cents, bool is_once,
                                 std::function<void(casty::result<Totals>)> done)>;

  template <class Version>
  void start(simulation::node& node) {
    const casty::journal journal =
        is_replicated ? node.journal("accounts") : node.shared_journal("accounts");
    const auto make = [this, journal, &node](const std::string& id) {
      return versioned::account<Version>(
          id, journal, {.events = 3, .keep = 1, .deletes_events = true},
          [this, version = node.version()](std::int64_t cents) { handled_by[cents] = version; });
    };
    const auto entities = node.system().spawn(
        behaviors::sharded(make, {.num_shards = 6,
                                  .journal = journal,
                                  .replication = {.replicas = is_replicated ? 2U : 0U}}),
        "accounts");
    asks[node.number()] = [entities, &system = node.system()](unsigned account, std::int64_t cents,
                                                              bool is_once, const auto& done) {
      using Deposit = typename Version::Deposit;
      const auto entity = entities[std::to_string(account)];
      auto reply = is_once ? system.template ask<Deposit>(entity.exactly_once(), cents)
                           : system.template ask<Deposit>(entity, cents);
      std::move(reply).then([done](const casty::result<typename Version::Receipt>& receipt) {
        done(receipt ? casty::result<Totals>(totals_of(*receipt)) : receipt.error());
      });
    };
  }
  static Totals totals_of(const First::Receipt& receipt) { return {receipt.balance, 0}; }
  static Totals totals_of(const Second::Receipt& receipt) {
    return {receipt.balance, receipt.fees};
  }

  void deposit(unsigned from, bool is_once) {
    const std::int64_t cents = ++last_cents;
    ++open;
    asks.at(from)(static_cast<unsigned>(cents % accounts), cents, is_once,
                  [this](const casty::result<Totals>& reply) {
                    --open;
                    failures += reply ? "" : std::string(to_string(reply.error())) + ' ';
                  });
  }
  // Some of the asks are still open afterwards.
  void load(simulation::cluster& c, bool is_once) {
    for (int round = 0; round < 12; ++round) {
      c.run_for(duration::milliseconds(static_cast<std::int64_t>(c.below(40))));
      if (const auto from = static_cast<unsigned>(c.below(3)); c[from].is_up()) {
        deposit(from, is_once || c.below(2) == 0);
        deposit(from, is_once);
      }
    }
  }
  void settle(simulation::cluster& c) {
    c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(30));
    c.run_for(duration::seconds(3));
  }
  void replace(simulation::cluster& c, unsigned node, const std::string& version) {
    load(c, false);
    deposit(node, true);
    deposit(node, false);
    c[node].stop();
    load(c, false);
    c[node].set_version(version);
    c[node].start();
    settle(c);
  }
  void update(simulation::cluster& c, const std::string& version) {
    const std::uint64_t first = c.below(3);
    for (unsigned step = 0; step < 3; ++step) {
      replace(c, static_cast<unsigned>((first + step) % 3), version);
    }
  }
  casty::result<Totals> read(simulation::cluster& c, unsigned from, unsigned account) {
    const auto found = std::make_shared<std::vector<casty::result<Totals>>>();
    asks.at(from)(account, 0, false, [found](const auto& reply) { found->push_back(reply); });
    c.eventually("a read", [&] { return !found->empty(); }, duration::seconds(20));
    return found->front();
  }
  // The second version charges a fee of 1 for each deposit. All nodes must run it.
  void check_totals(simulation::cluster& c) {
    c.eventually("all asks end", [&] { return open == 0; }, duration::seconds(20));
    c.check("no ask fails: " + failures, failures.empty());
    std::array<Totals, accounts> expected = {};
    for (std::int64_t cents = 1; cents <= last_cents; ++cents) {
      Totals& totals = expected.at(static_cast<std::size_t>(cents % accounts));
      totals.balance += cents;
      totals.fees += handled_by.at(cents) == "2" ? 1 : 0;
    }
    for (unsigned account = 0; account < accounts; ++account) {
      const Totals found = read(c, 0, account).value();
      c.check("each deposit counts once", found.balance == expected.at(account).balance);
      c.check("no fee is lost", found.fees == expected.at(account).fees);
    }
  }

  bool is_replicated = false;
  std::map<unsigned, Ask> asks;
  std::map<std::int64_t, std::string> handled_by;  // the version, by cents
  std::int64_t last_cents = 0;
  int open = 0;
  std::string failures;
};

using Steps = void (*)(simulation::cluster& c, Bank& bank);

void run(std::uint64_t seed, Steps steps, const std::string& version = "1",
         support::recorded_log* log = nullptr) {
  simulation::options options = support::three_founders(seed);
  options.length = {};
  options.node.version = version;
  (void)simulation::run<Bank>(
      log == nullptr ? options : log->with(options),
      [seed](simulation::node& node, Bank& bank) {
        bank.is_replicated = seed % 2 == 0;
        if (node.version() == "1") {
          bank.start<First>(node);
        } else if (node.version() == "2") {
          bank.start<Second>(node);
        } else {
          bank.start<versioned::Third>(node);
        }
      },
      [steps](simulation::cluster& c, Bank& bank) {
        bank.settle(c);
        steps(c, bank);
      });
}

void update_and_roll_back(simulation::cluster& c, Bank& bank) {
  bank.update(c, "2");
  bank.update(c, "1");
  bank.update(c, "2");
  bank.check_totals(c);
}

// The last old node restarts, so it is the youngest member when a new one dies.
void crash_during_update(simulation::cluster& c, Bank& bank) {
  bank.replace(c, 0, "2");
  bank.replace(c, 1, "2");
  bank.replace(c, 2, "1");
  c.eventually("all asks end", [&] { return bank.open == 0; }, duration::seconds(20));
  const std::int64_t before_crash = bank.last_cents;
  const auto crashed = static_cast<unsigned>(c.below(2));
  c[crashed].kill();
  bank.load(c, true);
  c.eventually("all asks end", [&] { return bank.open == 0; }, duration::seconds(20));

  c.check("the new version takes over",
          std::all_of(bank.handled_by.upper_bound(before_crash), bank.handled_by.end(),
                      [](const auto& each) { return each.second == "2"; }));
  c[crashed].start();
  bank.settle(c);
  bank.replace(c, 2, "2");
  bank.check_totals(c);
}

// Asks take longer than the hand-off, and the last node has nobody to hand off to.
void stop_with_slow_asks(simulation::cluster& c, Bank& bank) {
  c.set_database(simulation::database_state::slow);
  for (unsigned node = 0; node < 3; ++node) {
    c[node].set_disk(simulation::disk_state::slow);
  }
  for (unsigned node = 0; node < (bank.is_replicated ? 1U : 3U); ++node) {
    for (unsigned count = 0; count < 3 * accounts; ++count) {
      bank.deposit(node, c.below(2) == 0);
    }
    c[node].stop();
    c.check("all asks end before their node", bank.open == 0);
    c.run_for(duration::seconds(3));
  }
  c.check("no ask fails: " + bank.failures, bank.failures.empty());
}

TEST_CASE("sharding/sharded: rolling updates fail no ask, and lose no field") {
  struct Scenario {
    const char* name;
    Steps steps;
  };
  const std::array scenarios{Scenario{"an update, a rollback and an update", update_and_roll_back},
                             Scenario{"a crash during an update", crash_during_update},
                             Scenario{"nodes stop with slow asks", stop_with_slow_asks}};
  support::run_scenarios(scenarios,
                         [](const Scenario& each, std::uint64_t seed) { run(seed, each.steps); });
}

TEST_CASE("sharding/sharded: asks to an unreadable entity fail at once, and destroy nothing") {
  support::recorded_log log;
  const Steps steps = [](simulation::cluster& c, Bank& bank) {
    bank.deposit(0, false);
    for (unsigned node = 0; node < 3; ++node) {
      c[node].stop();
      c[node].set_version("1");
      c[node].start();
      bank.settle(c);
    }
    const duration began = c.now();
    for (unsigned from = 0; from < 3; ++from) {
      CHECK(bank.read(c, from, 1).error() == errc::schema_mismatch);
    }
    CHECK(c.now() - began < duration::milliseconds(500));
    CHECK(bank.read(c, 0, 2).has_value());

    for (unsigned node = 0; node < 3; ++node) {
      c[node].stop();
      c[node].set_version("3");
      c[node].start();
      bank.settle(c);
    }
    CHECK(bank.read(c, 0, 1).value().balance == 1);
  };
  run(1, steps, "3", &log);
  run(2, steps, "3", &log);

  CHECK(log.count("entity cannot be read") == 2);
}

TEST_CASE("sharding/sharded: a hook may ask entities, and later asks of threads fail unsent") {
  run(1, [](simulation::cluster& c, Bank& bank) {
    const auto hook =
        c[0].system().before_termination("last deposit", [&] { bank.deposit(0, false); });

    (void)c[0].system().terminate();
    bank.deposit(0, false);
    bank.deposit(0, true);

    CHECK(bank.failures == "system_terminated system_terminated ");
    CHECK(bank.handled_by.size() == 1);
    c[0].kill();
  });
}

}  // namespace sharded_updates_test
