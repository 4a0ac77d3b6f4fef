#include "casty/persistence/sqlite_journal.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/persistence/event_sourcing.hpp"
#include "persistence/sqlite/database.hpp"
#include "support/folder.hpp"
#include "support/golden.hpp"
#include "support/source_path.hpp"
#include "testkit/blocking_journal.hpp"

namespace golden {

struct Deposited {
  std::int64_t cents = 0;
  std::string teller;
};
struct Withdrawn {
  std::int64_t cents = 0;
  std::vector<std::string> notes;
};
struct Balance {
  std::int64_t cents = 0;
  std::string last_teller;
  std::uint32_t notes = 0;
  friend bool operator==(const Balance&, const Balance&) = default;
};

}  // namespace golden

template <>
struct casty::schema<golden::Withdrawn> {
  static constexpr std::string_view name = "Paid out";
  static constexpr std::uint32_t version = 2;
};

namespace {

using golden::Balance;
using golden::Deposited;
using golden::Withdrawn;
namespace behaviors = casty::behaviors;

struct Deposit {
  std::int64_t cents;
  std::string teller;
  casty::reply_to<Balance> reply_to;
};
struct Withdraw {
  std::vector<std::int64_t> parts;
  casty::reply_to<Balance> reply_to;
};
struct GetBalance {
  casty::reply_to<Balance> reply_to;
};
struct Account : casty::protocol<Deposit, Withdraw, GetBalance> {};
struct Events : casty::protocol<Deposited, Withdrawn> {};

casty::behavior<Account> account(std::string id, casty::journal journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = std::move(id),
      .journal = std::move(journal),
      .initial_state = Balance{},
      .on_event = casty::on_event<Events>(
          [](const Balance& b, const Deposited& e) {
            return Balance{b.cents + e.cents, e.teller, b.notes};
          },
          [](const Balance& b, const Withdrawn& e) {
            return Balance{b.cents - e.cents, b.last_teller,
                           b.notes + static_cast<std::uint32_t>(e.notes.size())};
          }),
      .on_command = casty::on_command<Account>(
          [](const Deposit& m) {
            m.reply_to.tell(Balance{});
            return behaviors::persisted(Deposited{m.cents, m.teller});
          },
          [](const Withdraw& m) {
            std::vector<Withdrawn> events;
            for (const std::int64_t cents : m.parts) {
              events.push_back({cents, {"part", ""}});
            }
            m.reply_to.tell(Balance{});
            return events;
          },
          [](const Balance& b, const GetBalance& m) {
            m.reply_to.tell(b);
            return behaviors::same;
          }),
      .snapshots = {.events = 3, .keep = 1, .deletes_events = true},
  });
}

/// Two accounts of one journal. Each function returns when the journal has stored everything.
struct bank {
  explicit bank(const std::string& path)
      : journal(casty::sqlite_journal(path)),
        first(system.spawn(account("acc-001", journal))),
        second(system.spawn(account("acc-002", journal))) {}

  void deposit(const casty::actor_ref<Account>& to, std::int64_t cents, std::string teller) {
    (void)system.ask<Deposit>(to, cents, std::move(teller)).get();
    (void)balance(to);
  }
  void withdraw(const casty::actor_ref<Account>& from, std::vector<std::int64_t> parts) {
    (void)system.ask<Withdraw>(from, std::move(parts)).get();
    (void)balance(from);
  }
  [[nodiscard]] Balance balance(const casty::actor_ref<Account>& ref) {
    return system.ask<GetBalance>(ref).get();
  }

  casty::journal journal;
  casty::actor_system system{{.name = "bank", .workers = 1}};
  casty::actor_ref<Account> first;
  casty::actor_ref<Account> second;
};

/// A journal as SQL that makes an equal one. A fixed time replaces the times of the real clock.
std::string dump(const std::string& path) {
  casty::sqlite::database file(path, nullptr);
  std::string sql =
      "-- A journal with its tables. See tests/support/golden.hpp.\n"
      "PRAGMA application_id = " +
      file.text("PRAGMA application_id") + ";\n" +
      "PRAGMA user_version = " + file.text("PRAGMA user_version") + ";\n";
  const auto add_lines = [&](const std::string& select) {
    sql += file.text("SELECT group_concat(line, '') FROM (" + select + ")");
  };
  add_lines(
      "SELECT sql || ';' || char(10) AS line FROM sqlite_schema "
      "WHERE sql IS NOT NULL AND name NOT LIKE 'sqlite_%' ORDER BY name");
  add_lines(
      "SELECT printf('INSERT INTO types VALUES(%d, %Q, %d, %Q);\n', "
      "id, name, version, description) AS line FROM types ORDER BY id");
  add_lines(
      "SELECT printf('INSERT INTO entities VALUES(%d, %Q, %d);\n', "
      "id, name, last) AS line FROM entities ORDER BY id");
  add_lines(
      "SELECT printf('INSERT INTO events VALUES(%d, %d, %d, %d, %s, %d, %d);\n', position, entity, "
      "sequence, type, quote(bytes), checksum, min(committed_at, 1700000000)) AS line "
      "FROM events ORDER BY position");
  add_lines(
      "SELECT printf('INSERT INTO snapshots VALUES(%d, %d, %d, %s, %d);\n', entity, sequence, "
      "type, quote(bytes), checksum) AS line FROM snapshots ORDER BY entity, sequence");
  add_lines(
      "SELECT printf('UPDATE sqlite_sequence SET seq = %d WHERE name = %Q;\n', "
      "seq, name) AS line FROM sqlite_sequence");
  return sql;
}

constexpr const char* golden_journal = "persistence/golden/journal_with_marks.sql";

TEST_CASE("persistence/sqlite_journal: a new journal matches the golden file") {
  const support::folder folder;
  const std::string path = folder.file("journal.sqlite");
  {
    bank accounts(path);
    accounts.deposit(accounts.first, 1000, "Ann");
    accounts.withdraw(accounts.second, {5});
    accounts.withdraw(accounts.first, {300, 20});  // a snapshot, and its events go
    accounts.deposit(accounts.first, 7, "Bob");
  }

  support::check_golden(golden_journal, dump(path));
}

TEST_CASE("persistence/sqlite_journal: the journal of the golden file is read and extended") {
  const support::folder folder;
  const std::string path = folder.file("journal.sqlite");
  std::string golden = golden_journal;
  SUBCASE("with marks") {}
  SUBCASE("with times") { golden = "persistence/golden/journal_with_times.sql"; }
  SUBCASE("with checksums") { golden = "persistence/golden/journal_with_checksums.sql"; }
  SUBCASE("without") { golden = "persistence/golden/journal.sql"; }
  casty::sqlite::database(path, nullptr)
      .execute(support::folder::text_of(support::source_path("tests/" + golden)).c_str());

  {
    bank accounts(path);
    CHECK(accounts.balance(accounts.first) == Balance{687, "Bob", 4});
    CHECK(accounts.balance(accounts.second) == Balance{-5, "", 2});
    accounts.deposit(accounts.second, 6, "Eve");
  }

  casty::testkit::blocking_journal journal(casty::sqlite_journal(path));
  const auto stored = journal.read(0, 100).events;
  REQUIRE(stored.size() == 3);
  CHECK(stored[2].position == 6);
  CHECK(stored[2].entity == "acc-002");
  CHECK(stored[2].sequence == 2);
  CHECK(stored[2].event.type.label().name == stored[1].event.type.label().name);
  CHECK(journal.snapshot("acc-001").newest->sequence == 3);
}

}  // namespace
