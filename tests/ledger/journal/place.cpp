#include "ledger/journal/place.hpp"

#include <filesystem>
#include <string>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"
#include "ledger/bytes.hpp"
#include "support/folder.hpp"

namespace {

using ledger::journal_kind;
using ledger::journal_place;

TEST_CASE("ledger/journal/place: journal_place_of reads all kinds, and refuses other texts") {
  CHECK(ledger::journal_place_of("memory")->kind == journal_kind::memory);
  CHECK(ledger::journal_place_of("sqlite:a:b")->kind == journal_kind::sqlite);
  CHECK(ledger::journal_place_of("sqlite:a:b")->where == "a:b");
  CHECK(ledger::journal_place_of("postgres:host=/x")->kind == journal_kind::postgres);
  for (const char* wrong : {"", "sqlite:", "postgres:", "Memory", "memory:", "x.sqlite"}) {
    CAPTURE(wrong);
    CHECK(!ledger::journal_place_of(wrong));
  }
}

TEST_CASE("ledger/journal/place: a fresh journal keeps the old ones under numbered names") {
  const support::folder folder;
  const journal_place place{journal_kind::sqlite, folder.file("j.sqlite")};
  for (int count = 0; count < 3; ++count) {
    (void)ledger::open_journal(place, true);
  }
  (void)ledger::open_journal(place, false);
  CHECK(folder.file_count() == 3);
  CHECK(support::folder::text_of(folder.file("j.sqlite.2")).starts_with("SQLite format 3"));
}

TEST_CASE("ledger/journal/place: an open journal cannot be replaced") {
  const support::folder folder;
  const journal_place place{journal_kind::sqlite, folder.file("j.sqlite")};
  const casty::journal held = ledger::open_journal(place, false);
  CHECK_THROWS_AS((void)ledger::open_journal(place, true), casty::error);
  CHECK(!std::filesystem::exists(folder.file("j.sqlite.1")));
}

TEST_CASE("ledger/journal/place: the table is stored beside its journal file") {
  CHECK(ledger::table_place("in.csv", {journal_kind::sqlite, "in.csv.journal.sqlite"}) ==
        "in.csv.accounts.sqlite");
  CHECK(ledger::table_place("in.csv", {journal_kind::sqlite, "/j"}) == "/j.accounts.sqlite");
  CHECK(ledger::table_place("in.csv", {journal_kind::postgres, "x"}) == "in.csv.accounts.sqlite");
}

TEST_CASE("ledger/journal/place: the folder of a cluster is the default if there is no file") {
  const support::folder folder;
  const std::string input = folder.file("in.csv");
  CHECK(ledger::existing_journal(input).where == input + ".journal.sqlite");
  std::filesystem::create_directory(input + ".journal.nodes");
  CHECK(ledger::existing_journal(input).where == input + ".journal.nodes");
  folder.put(input + ".journal.sqlite", "");
  CHECK(ledger::existing_journal(input).where == input + ".journal.sqlite");
}

TEST_CASE("ledger/journal/place: a file that is not a journal is not renamed") {
  const support::folder folder;
  const journal_place place{journal_kind::sqlite, folder.file("j.sqlite")};
  folder.put(place.where, "a letter");
  CHECK_THROWS_AS((void)ledger::open_journal(place, true), casty::error);
  CHECK(support::folder::text_of(place.where) == "a letter");
}

TEST_CASE("ledger/journal/place: find_journal throws for a missing journal, and creates no file") {
  const support::folder folder;
  CHECK_THROWS_AS((void)ledger::find_journal({journal_kind::sqlite, folder.file("j.sqlite")}),
                  ledger::file_error);
  CHECK_THROWS_AS((void)ledger::find_journal({}), ledger::file_error);
  CHECK(folder.file_count() == 0);
}

}  // namespace
