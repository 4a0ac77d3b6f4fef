// Clusters that follow each other on one journal, journals that differ, and outages.
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "support/claim_scenarios.hpp"
#include "support/recorded_log.hpp"
#include "support/seed_range.hpp"

namespace journal_keeper_test {

namespace simulation = casty::simulation;
using casty::duration;
using support::claimed_bank;
using support::Deposit;

#if defined(CASTY_SANITIZED) || defined(CASTY_FEW_SEEDS)
constexpr std::uint64_t seeds = 3;
#else
constexpr std::uint64_t seeds = 12;
#endif

template <class State = claimed_bank, class Program, class Scenario>
void for_each_seed(const Program& program, const Scenario& scenario) {
  for (std::uint64_t seed = 1; seed <= support::seeds_of_suite(seeds); ++seed) {
    CAPTURE(seed);
    (void)simulation::run<State>(support::three_founders(seed), program, scenario);
  }
}

// Each cluster is formed with a clock that is ten years behind the last one.
void restart_with_earlier_clocks(simulation::cluster& c, claimed_bank& bank) {
  std::int64_t balance = 0;
  for (std::int64_t round = 1; round <= 4; ++round) {
    support::form_cluster(c);
    for (unsigned from = 0; from < 3; ++from) {
      const duration began = c.now();
      CHECK(bank.deposit_once(c, from).value() == ++balance);
      CHECK(c.now() - began < duration::seconds(3));
    }
    for (unsigned each = 0; each < 3; ++each) {
      c[each].kill();
      c[each].set_wall_clock_error(duration::seconds(-round * 10 * 365 * 86'400));
    }
    for (unsigned each = 0; each < 3; ++each) {
      c[each].start();
    }
  }
}

TEST_CASE(
    "sharding/storage/journal_keeper: a journal admits the last cluster, whatever its clock "
    "shows") {
  for_each_seed(claimed_bank::spawn, restart_with_earlier_clocks);
}

// It has only the seven functions that each journal needs.
class unfenced_journal final : public casty::event_journal {
  template <class Reply>
  using done = casty::reply_to<Reply>;

 public:
  explicit unfenced_journal(casty::journal inner) : inner_(std::move(inner)) {}

  void persist(std::string_view entity, std::uint64_t previous,
               std::vector<casty::stored_value> events, done<casty::journal_status> to) override {
    inner_->persist(entity, previous, std::move(events), to);
  }
  void load(std::string_view entity, std::uint64_t previous, std::size_t count,
            done<casty::event_page> to) override {
    inner_->load(entity, previous, count, to);
  }
  void save_snapshot(std::string_view entity, casty::stored_snapshot snapshot, std::uint32_t keep,
                     done<casty::journal_status> to) override {
    inner_->save_snapshot(entity, std::move(snapshot), keep, to);
  }
  void load_snapshot(std::string_view entity, done<casty::snapshot_result> to) override {
    inner_->load_snapshot(entity, to);
  }
  void delete_to(std::string_view entity, std::uint64_t sequence,
                 done<casty::journal_status> to) override {
    inner_->delete_to(entity, sequence, to);
  }
  void entities(std::string_view previous, std::size_t count,
                done<casty::entity_page> to) override {
    inner_->entities(previous, count, to);
  }
  void read(std::uint64_t previous, std::size_t count, done<casty::event_stream_page> to) override {
    inner_->read(previous, count, to);
  }

 private:
  casty::journal inner_;
};

void spawn_on(const casty::journal& journal, simulation::node& node, claimed_bank& bank,
              casty::sharding_options options) {
  const auto entity = [journal](const std::string& id) { return support::account(id, journal); };
  bank.accounts.insert_or_assign(
      node.number(),
      node.system().spawn(casty::behaviors::sharded(entity, std::move(options)), "accounts"));
}

TEST_CASE(
    "sharding/storage/journal_keeper: a request never gets the stored reply of an earlier "
    "cluster") {
  for_each_seed(
      [](simulation::node& node, claimed_bank& bank) {
        spawn_on(std::make_shared<unfenced_journal>(node.shared_journal("bank")), node, bank, {});
      },
      restart_with_earlier_clocks);
}

TEST_CASE("sharding/storage/journal_keeper: requests keep their order when they get new numbers") {
  for_each_seed(claimed_bank::spawn, [](simulation::cluster& c, claimed_bank& bank) {
    support::form_cluster(c);
    support::admit_other_writer(c, 0, std::uint64_t{1} << 41U);
    c.run_for(duration::seconds(2));

    std::vector<casty::future<std::int64_t>> replies;
    for (unsigned each = 0; each < 100; ++each) {
      replies.push_back(c[1].system().ask<Deposit>(bank.accounts.at(1)["alice"].exactly_once(), 1));
      c.run_for(duration::milliseconds(5));
    }

    std::int64_t balance = 0;
    for (auto& each : replies) {
      CHECK(each.get() == ++balance);
    }
  });
}

TEST_CASE(
    "sharding/storage/journal_keeper: two clusters do not take a journal from each other in turn") {
  for (std::uint64_t seed = 1; seed <= support::seeds_of_suite(seeds); ++seed) {
    CAPTURE(seed);
    CHECK_NOTHROW(support::run_two_clusters(seed));
    CHECK_NOTHROW(support::run_claim_without_leader(seed));
    CHECK_NOTHROW(support::run_raise_during_request(seed));
  }
}

TEST_CASE("sharding/storage/journal_keeper: a request directly after a take-over is applied once") {
  for_each_seed(claimed_bank::spawn, [](simulation::cluster& c, claimed_bank& bank) {
    support::form_cluster(c);
    CHECK(bank.deposit_once(c, 2).value() == 1);
    c[0].kill();
    c[1].kill();
    c.run_for(duration::seconds(8));

    support::take_over_on(c, 2);

    CHECK(bank.deposit_once(c, 2).value() == 2);
  });
}

TEST_CASE(
    "sharding/storage/journal_keeper: a cluster gets its journal back from one that gives way") {
  for_each_seed(claimed_bank::spawn, [](simulation::cluster& c, claimed_bank& bank) {
    support::form_cluster(c);
    c[2].kill();
    c.cut(0, 1);
    c.run_for(duration::seconds(8));
    support::take_over_on(c, 0);
    support::take_over_on(c, 1);
    c.run_for(duration::seconds(8));
    CHECK(bank.deposit(c, 0).value() == 1);
    CHECK(bank.deposit(c, 1).value() == 2);

    c.heal();
    support::form_cluster(c);

    c.run_for(duration::seconds(7));

    CHECK(c[2].system().ask<support::GetBalance>(bank.accounts.at(2)["alice"]).get() == 2);
    CHECK(bank.deposit_once(c, 2).value() == 3);
  });
}

// Returns the floor of the claim.
std::uint64_t claim_for_other_cluster(simulation::cluster& c) {
  const std::uint64_t floor = support::stored_claims(c, 0).back().ceiling;
  const casty::sharding::claim other{99, 99, 0, floor, floor + 70'000, 99};
  (void)support::call_journal<casty::journal_status>(
      c, 0, [other, name = support::claims_of_accounts(c, 0)](auto& journal, const auto& done) {
        journal.persist(name, 1, {casty::sharding::stored_claim(other)}, done);
      });
  return floor;
}

TEST_CASE(
    "sharding/storage/journal_keeper: an operator takes a journal back from a cluster that is "
    "gone") {
  for_each_seed(claimed_bank::spawn, [](simulation::cluster& c, claimed_bank& bank) {
    support::form_cluster(c);
    CHECK(bank.deposit(c, 0).value() == 1);
    CHECK(support::admin_request(c, 0, "claim accounts").find("\"error\"") != std::string::npos);
    support::admit_other_writer(c, 0, claim_for_other_cluster(c));
    CHECK(bank.deposit(c, 0).error() == casty::errc::persist_failed);
    c.run_for(duration::seconds(3));

    const auto refused = bank.deposit(c, 1);
    CHECK(refused.error() == casty::errc::start_failed);
    CHECK(support::error_text(refused).ends_with("casty cluster claim accounts"));
    CHECK(support::admin_request(c, 2, "claim accounts").find("\"error\"") == std::string::npos);
    c.run_for(duration::seconds(9));

    CHECK(bank.deposit_once(c, 1).value() == 2);
    CHECK(support::admin_request(c, 2, "status").find("\"is_replaced\":true") == std::string::npos);
  });
}

TEST_CASE("sharding/storage/journal_keeper: a cluster without writes notices that it is replaced") {
  support::recorded_log log;
  (void)simulation::run<claimed_bank>(
      log.with(support::three_founders(1)), claimed_bank::spawn,
      [](simulation::cluster& c, claimed_bank& bank) {
        support::form_cluster(c);
        CHECK(bank.deposit(c, 0).value() == 1);

        (void)claim_for_other_cluster(c);
        c.run_for(duration::seconds(7));

        CHECK(support::admin_request(c, 2, "status").find("has taken over") != std::string::npos);
      });

  CHECK(log.count("another cluster uses the journal") == 1);
}

TEST_CASE(
    "sharding/storage/journal_keeper: claims are not among the entities and events of a journal") {
  for_each_seed(claimed_bank::spawn, [](simulation::cluster& c, claimed_bank& bank) {
    support::form_cluster(c);
    CHECK(bank.deposit(c, 0).value() == 1);

    const auto names = support::call_journal<casty::entity_page>(
        c, 0, [](auto& journal, const auto& done) { journal.entities("", 10, done); });
    const auto events = support::call_journal<casty::event_stream_page>(
        c, 0, [](auto& journal, const auto& done) { journal.read(0, 1, done); });

    CHECK(support::stored_claims(c, 0).size() == 1);
    CHECK(names.entities == std::vector<std::string>{"accounts/alice"});
    CHECK(events.events.at(0).entity == "accounts/alice");
  });
}

struct two_databases : claimed_bank {
  std::set<unsigned> hosts;       // the nodes that have started an entity
  std::set<unsigned> mismatches;  // the nodes that have published the event
};

// Node 2 has another database.
auto program_with_other_database(bool is_checked) {
  return [is_checked](simulation::node& node, two_databases& state) {
    const casty::journal journal = node.shared_journal(node.number() == 2 ? "copy" : "bank");
    node.system().event_stream().subscribe(
        [&state, number = node.number()](const casty::journal_mismatch& /*event*/) {
          state.mismatches.insert(number);
        });
    const auto entity = [journal, &state, number = node.number()](const std::string& id) {
      state.hosts.insert(number);
      return support::account(id, journal);
    };
    casty::sharding_options options{.num_shards = 9};
    options.journal = is_checked ? std::optional(journal) : std::nullopt;
    state.accounts.insert_or_assign(
        node.number(), node.system().spawn(casty::behaviors::sharded(entity, options), "accounts"));
  };
}

void deposit_at_many(simulation::cluster& c, two_databases& state) {
  support::form_cluster(c);
  c.run_for(duration::seconds(5));
  for (unsigned each = 0; each < 60; ++each) {
    const auto account = state.accounts.at(each % 3)[std::to_string(each)];
    CHECK(c[each % 3].system().ask<Deposit>(account, 1).get() == 1);
  }
  c.run_for(duration::seconds(3));
}

TEST_CASE("sharding/storage/journal_keeper: with the option journal, all hosts use one database") {
  for_each_seed<two_databases>(
      program_with_other_database(true), [](simulation::cluster& c, two_databases& state) {
        deposit_at_many(c, state);

        const bool is_other_first = state.hosts.contains(2);
        CHECK(state.hosts == (is_other_first ? std::set{2U} : std::set{0U, 1U}));
        CHECK(state.mismatches == (is_other_first ? std::set{0U, 1U} : std::set{2U}));
      });
}

TEST_CASE("sharding/storage/adopted_journal: without the option journal, one database gets all") {
  const auto scenario = [](simulation::cluster& c, two_databases& state) {
    support::form_cluster(c);
    c.run_for(duration::seconds(5));
    const auto deposit_at_all = [&] {
      std::vector<casty::future<std::int64_t>> replies;
      for (unsigned each = 0; each < 60; ++each) {
        const auto account = state.accounts.at(each % 3)[std::to_string(each)];
        replies.push_back(c[each % 3].system().ask<Deposit>(account, 1));
      }
      std::vector<std::int64_t> balances;
      balances.reserve(replies.size());
      for (auto& each : replies) {
        balances.push_back(std::move(each).wait().value_or(0));
      }
      return balances;
    };

    const std::vector<std::int64_t> first = deposit_at_all();
    c.run_for(duration::seconds(30));
    const std::vector<std::int64_t> second = deposit_at_all();

    for (unsigned each = 0; each < 60; ++each) {
      CHECK(second[each] > first[each]);
    }
    CHECK((state.mismatches == std::set{2U} || state.mismatches == std::set{0U, 1U}));
  };

  for_each_seed<two_databases>(program_with_other_database(false), scenario);
}

TEST_CASE(
    "sharding/storage/journal_keeper: entities reply within a second of the end of an outage") {
  static constexpr unsigned accounts = 100;
  support::recorded_log log;
  const auto program = [](simulation::node& node, claimed_bank& bank) {
    const casty::journal journal = node.shared_journal("bank");
    spawn_on(journal, node, bank, {.num_shards = 10, .remember_in = journal});
  };
  (void)simulation::run<claimed_bank>(
      log.with(support::three_founders(1)), program,
      [](simulation::cluster& c, claimed_bank& bank) {
        const auto account = [&](unsigned at) { return bank.accounts.at(0)[std::to_string(at)]; };
        support::form_cluster(c);
        for (unsigned each = 0; each < accounts; each += 2) {
          CHECK(c[0].system().ask<Deposit>(account(each), 1).get() == 1);
        }

        c.set_database(simulation::database_state::down);
        for (unsigned second = 0; second < 40; ++second) {
          for (unsigned each = 0; each < accounts; ++each) {
            account(each).tell(Deposit{1, casty::ignored});
          }
          c.run_for(duration::seconds(1));
        }
        CHECK(support::error_text(c[1].system().ask<Deposit>(bank.accounts.at(1)["0"], 0).wait())
                  .ends_with("the journal is unavailable"));
        c.set_database(simulation::database_state::good);
        c.run_for(duration::seconds(1));

        // A running entity loses the one deposit that it could not store.
        for (unsigned each = 0; each < accounts; ++each) {
          auto balance = c[0].system().ask<support::GetBalance>(account(each));
          CHECK(std::move(balance).within(duration::seconds(1)).get() == 40);
        }
      });

  CHECK(log.count("the journal is unavailable") == 3);
  CHECK(log.count() <= 9);
}

}  // namespace journal_keeper_test
