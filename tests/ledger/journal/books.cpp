#include "ledger/journal/books.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/folder.hpp"

namespace {

using ledger::account_balance;
using ledger::outcome_counts;
using enum ledger::transaction_kind;

ledger::input_mark mark(std::uint64_t batch) { return {batch, batch + 1, 100 * batch, "x", true}; }

TEST_CASE("ledger/journal/books: books continue after a restart") {
  const support::folder folder;
  const ledger::books_options options{
      .journal = {ledger::journal_kind::sqlite, folder.file("j.sqlite")},
      .table = folder.file("t.sqlite"),
      .workers = 2};
  {
    const auto first = ledger::open_books(options);
    CHECK(first->progress().begun.batch == 0);
    first->begin_batch(mark(1));
    first->settle({1, deposit, "anna", 100, ""});
    first->settle({2, transfer, "anna", 30, "bert"});
    first->settle({3, withdraw, "carl", 1, ""});
    REQUIRE(first->end_batch());
    first->sum_up();
    CHECK(first->counts() == outcome_counts{2, 1});
    CHECK(first->balances() == std::vector<account_balance>{{"anna", 70}, {"bert", 30}});
    first->begin_batch(mark(2));
    first->settle({4, transfer, "bert", 5, "anna"});
  }
  {
    const auto second = ledger::open_books(options);
    CHECK(second->progress().done == mark(1));
    CHECK(second->progress().begun == mark(2));
    second->begin_batch(mark(2));
    second->settle({4, transfer, "bert", 5, "anna"});
    REQUIRE(second->end_batch());
  }
  // The table may or may not contain the last batch.
  const auto third = ledger::open_books(options);
  CHECK(third->progress().done == mark(2));
  third->sum_up();
  CHECK(third->counts() == outcome_counts{3, 1});
  CHECK(third->balances() == std::vector<account_balance>{{"anna", 75}, {"bert", 25}});
}

TEST_CASE("ledger/journal/books: a table is used only with the journal that it was made from") {
  const support::folder folder;
  const std::string file = folder.file("j.sqlite");
  const ledger::books_options options{.journal = {ledger::journal_kind::sqlite, file},
                                      .table = folder.file("t.sqlite"),
                                      .workers = 1};
  const auto settle = [&](std::uint64_t batch, std::int64_t cents) {
    const auto books = ledger::open_books(options);
    books->begin_batch(mark(batch));
    books->settle({batch, deposit, "anna", cents, ""});
    REQUIRE(books->end_batch());
    books->sum_up();
    return books->balances().at(0).cents;
  };
  CHECK(settle(1, 1) == 1);
  std::filesystem::copy_file(file, folder.file("kept"));
  CHECK(settle(2, 10) == 11);
  CHECK(settle(3, 100) == 111);
  // The copy continues with other transactions, but has the same number of batches and events.
  std::filesystem::copy_file(folder.file("kept"), file,
                             std::filesystem::copy_options::overwrite_existing);
  const std::string table = folder.file("t.sqlite");
  std::filesystem::copy_file(table, folder.file("kept table"));
  CHECK(settle(2, 20) == 21);
  std::filesystem::copy_file(folder.file("kept table"), table,
                             std::filesystem::copy_options::overwrite_existing);
  CHECK(settle(3, 200) == 221);
  std::filesystem::copy_file(folder.file("kept table"), table,
                             std::filesystem::copy_options::overwrite_existing);
  const auto books = ledger::open_books(options);
  books->sum_up();
  CHECK(books->balances() == std::vector<account_balance>{{"anna", 221}});
}

TEST_CASE("ledger/journal/books: books in memory get their balances from the accounts") {
  const auto books = ledger::open_books({.workers = 1});
  books->begin_batch(mark(1));
  for (std::uint64_t id = 1; id <= 200; ++id) {
    books->settle({id, deposit, "anna", 1, ""});
    if (id % 50 == 0) {
      REQUIRE(books->end_batch());
      books->begin_batch(mark(id));
    }
  }
  REQUIRE(books->end_batch());
  books->sum_up();
  CHECK(books->counts() == outcome_counts{200, 0});
  CHECK(books->balances() == std::vector<account_balance>{{"anna", 200}});
}

}  // namespace
