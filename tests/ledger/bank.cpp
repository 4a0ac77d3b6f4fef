#include "ledger/bank.hpp"

#include <cstdint>
#include <limits>
#include <memory>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/faulty_journal.hpp"

#include "ledger/fold.hpp"
#include "ledger/generate.hpp"
#include "ledger/journal/audit.hpp"
#include "ledger/line_parser.hpp"

namespace {

using ledger::account_balance;
using ledger::outcome_counts;
using ledger::transaction;
using enum ledger::transaction_kind;

constexpr std::int64_t largest = std::numeric_limits<std::int64_t>::max();
constexpr std::uint64_t seeds = 100;

// The last batch contains the rest.
void settle_in_batches(ledger::bank& bank, const std::vector<transaction>& transactions,
                       std::uint32_t batches) {
  std::size_t next = 0;
  for (std::uint32_t batch = 1; batch <= batches; ++batch) {
    bank.begin_batch(batch, batch);
    const std::size_t end = transactions.size() * batch / batches;
    for (; next < end; ++next) {
      bank.settle(transactions[next]);
    }
    REQUIRE(bank.commit());
  }
}

// Settles `transactions` in many interleavings. Each result must equal the fold.
void check_all_orders(const std::vector<transaction>& transactions) {
  ledger::sequential_fold fold;
  for (const transaction& next : transactions) {
    fold.settle(next);
  }
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    casty::testkit::test_system system(seed);
    const auto bank = ledger::local_bank(system, casty::in_memory_journal());
    settle_in_batches(*bank, transactions, 3);
    REQUIRE(bank->counts() == fold.counts());
    REQUIRE(bank->balances() == fold.balances());
    REQUIRE(system.drain());
    REQUIRE(system.counts().dead == 0);
  }
}

TEST_CASE("ledger/bank: an account settles its transactions in file order") {
  check_all_orders({{1, deposit, "anna", 100, ""},
                    {2, withdraw, "anna", 70, ""},
                    {3, withdraw, "anna", 70, ""},
                    {4, deposit, "anna", 40, ""},
                    {5, withdraw, "anna", 70, ""}});
}

TEST_CASE("ledger/bank: both accounts settle a transfer in file order") {
  // The result of each line changes if it is settled before or after its neighbor.
  check_all_orders({{1, deposit, "anna", 100, ""},
                    {2, withdraw, "bert", 60, ""},
                    {3, transfer, "anna", 60, "bert"},
                    {4, withdraw, "bert", 60, ""},
                    {5, transfer, "anna", 60, "bert"},
                    {6, withdraw, "anna", 40, ""},
                    {7, transfer, "bert", 1, "anna"}});
}

TEST_CASE("ledger/bank: rings of transfers do not block each other") {
  std::vector<transaction> transactions = {{1, deposit, "a", 5, ""}};
  constexpr std::string_view ring[] = {"a", "b", "c", "d"};
  for (std::uint64_t id = 2; id < 80; ++id) {
    transactions.push_back({id, transfer, ring[id % 4], 5, ring[(id + 1) % 4]});
  }
  check_all_orders(transactions);
}

TEST_CASE("ledger/bank: a transfer that would overflow the receiver is refused") {
  check_all_orders({{1, deposit, "rich", largest, ""},
                    {2, deposit, "poor", 10, ""},
                    {3, transfer, "poor", 10, "rich"},
                    {4, withdraw, "poor", 10, ""},
                    {5, transfer, "rich", 1, "new"},
                    {6, deposit, "rich", 2, ""},
                    {7, deposit, "rich", 1, ""}});
}

TEST_CASE("ledger/bank: an account that was only refused has no balance") {
  casty::testkit::test_system system;
  const auto bank = ledger::local_bank(system, casty::in_memory_journal());

  bank->begin_batch(1, 1);
  bank->settle({1, withdraw, "anna", 1, ""});
  bank->settle({2, transfer, "bert", 1, "carl"});
  bank->settle({3, deposit, "dora", 1, ""});

  CHECK(bank->commit());
  CHECK(bank->counts() == outcome_counts{1, 2});
  CHECK(bank->balances() == std::vector<account_balance>{{"dora", 1}});
}

TEST_CASE("ledger/bank: a bank without transactions can commit") {
  casty::testkit::test_system system;
  const auto bank = ledger::local_bank(system, casty::in_memory_journal());

  CHECK(bank->commit());
  CHECK(bank->counts() == outcome_counts{});
  CHECK(bank->balances().empty());
}

// Generated transactions, with the texts that they refer to.
struct generated {
  explicit generated(const ledger::generated_file& wanted) {
    ledger::line_generator lines(wanted);
    ledger::line_parser parser;
    texts.reserve(wanted.transactions);
    for (std::uint64_t count = 0; count < wanted.transactions; ++count) {
      std::string& text = texts.emplace_back(lines.next());
      text.pop_back();
      transactions.push_back(std::get<transaction>(parser.parse({count + 2, text, false})));
    }
  }
  std::vector<std::string> texts;
  std::vector<transaction> transactions;
};

TEST_CASE("ledger/bank: a few busy accounts have the balances of the fold, in any interleaving") {
  for (const std::uint64_t accounts : {2U, 5U, 40U}) {
    const generated file({.transactions = 600, .accounts = accounts, .seed = accounts});
    check_all_orders(file.transactions);
  }
}

TEST_CASE("ledger/bank: different seeds give different interleavings") {
  const generated file({.transactions = 100, .accounts = 5, .seed = 1});
  const auto trace_of = [&file](std::uint64_t seed) {
    casty::testkit::test_system system(seed);
    const auto bank = ledger::local_bank(system, casty::in_memory_journal());
    settle_in_batches(*bank, file.transactions, 1);
    return system.trace_hash();
  };

  std::set<std::uint64_t> traces;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    traces.insert(trace_of(seed));
  }
  CHECK(traces.size() > 90);
  CHECK(trace_of(7) == trace_of(7));
}

TEST_CASE("ledger/bank: any number of worker threads gives the same balances") {
  const generated file({.transactions = 50'000, .accounts = 500, .seed = 4});
  ledger::sequential_fold fold;
  for (const transaction& next : file.transactions) {
    fold.settle(next);
  }
  for (const unsigned workers : {1U, 2U, 3U}) {
    casty::actor_system system(
        {.name = "test", .workers = workers, .log = casty::log_level::warning});
    const auto bank =
        ledger::local_bank(system, casty::in_memory_journal(), {.keeps_history = workers != 2});
    settle_in_batches(*bank, file.transactions, 7);
    CHECK(bank->counts() == fold.counts());
    CHECK(bank->balances() == fold.balances());
  }
}

void settle(ledger::bank& bank, ledger::sequential_fold& fold,
            const std::vector<transaction>& transactions) {
  for (const transaction& next : transactions) {
    bank.settle(next);
    fold.settle(next);
  }
}

// Returns the balances of all events in the journal, and checks that the events have no flaw.
std::vector<account_balance> audited(casty::testkit::test_system& system,
                                     const casty::journal& journal, ledger::audit& result) {
  const auto reached = system.spawn(ledger::milestone());
  system.spawn(ledger::go_through(
      journal, std::shared_ptr<ledger::audit>(std::shared_ptr<void>(), &result), 2, reached));
  system.run();
  result.add(ledger::events::BatchDone{2});
  CHECK(result.flaw() == "");
  return result.balances();
}

// The process dies when the journal has only a part of a batch. Then the batch is settled again.
void check_second_try(const generated& file, std::size_t persists, std::uint64_t seed) {
  const casty::journal journal = casty::in_memory_journal();
  const std::size_t half = file.transactions.size() / 2;
  const std::vector<transaction> first(file.transactions.begin(), file.transactions.begin() + half);
  const std::vector<transaction> second(file.transactions.begin() + half, file.transactions.end());
  ledger::sequential_fold fold;
  {
    casty::testkit::test_system system(seed);
    const auto bank = ledger::local_bank(system, journal);
    bank->begin_batch(1, 1);
    settle(*bank, fold, first);
    REQUIRE(bank->commit());
  }
  {
    const auto dying = std::make_shared<faulty_journal>(journal);
    dying->fail_after(persists);
    casty::testkit::test_system system(seed, {.log = casty::log_level::off});
    const auto bank = ledger::local_bank(system, casty::journal(dying));
    bank->begin_batch(2, 2);
    ledger::sequential_fold lost;
    settle(*bank, lost, second);
    CHECK_THROWS_AS((void)bank->commit(), std::runtime_error);
  }
  casty::testkit::test_system system(seed + 1);
  const auto bank = ledger::local_bank(system, journal);
  bank->begin_batch(2, 3);
  settle(*bank, fold, second);
  REQUIRE(bank->commit());
  CHECK(bank->counts().settled + bank->counts().refused == second.size());
  ledger::audit events;
  CHECK(audited(system, journal, events) == fold.balances());
  CHECK(events.counts() == fold.counts());
}

TEST_CASE(
    "ledger/bank: a batch that was written in part gives the same balances when it is repeated") {
  const generated file({.transactions = 80, .accounts = 8, .seed = 3});
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    for (std::size_t persists = 0; persists < 8; ++persists) {
      CAPTURE(seed);
      CAPTURE(persists);
      check_second_try(file, persists, seed);
    }
  }
}

}  // namespace
