#include "persistence/postgres/layout.hpp"

#include <cstdint>
#include <future>
#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "persistence/postgres/open_journal.hpp"
#include "support/postgres_journals.hpp"
#include "support/source_path.hpp"
#include "support/timed_events.hpp"

namespace {

using namespace support::pg;

std::string layout_in(database& db) { return db.admin.run("SELECT version FROM casty.layout"); }

const std::string script = "src/persistence/postgres/journal.sql";
const std::string dump_of_layout_1 = "tests/releases/1bf866f/journal.sql";
const std::string dump_of_layout_2 = "tests/releases/94109b0/journal.sql";
const std::string dump_without_times = "tests/releases/fe771399/journal.sql";
const std::string remedy = "psql -f PREFIX/share/casty/journal.sql";

void run_file(const std::string& conninfo, const std::string& path) {
  administrator(conninfo).run(support::folder::text_of(support::source_path(path)));
}

bool has_time_column(database& db) {
  return db.admin.run("SELECT count(*) FROM pg_attribute WHERE attname = 'committed_at'") == "1";
}

// Each dump has nine events. Two of them belong to bob.
void check_only_reads(blocking_journal& journal, const std::string& reason) {
  for (const casty::journal_status& each :
       {journal.persist("bob", 2, entry(3)), journal.save("bob", {2, entry(2).front()}, 1),
        journal.delete_to("bob", 1), journal.admit({"shard", 1})}) {
    CAPTURE(each.detail);
    CHECK(each.failure == errc::unavailable);
    CHECK(has(each.detail, remedy));
    CHECK(has(each.detail, reason));
  }
  CHECK(journal.entities("", 10).entities == std::vector<std::string>{"alice", "bob"});
  CHECK(journal.read(0, 100).events.size() == 9);
  CHECK(journal.snapshot("alice").newest.value().sequence == 8);
  CHECK(support::stored_seconds(journal, "bob") == support::event_seconds{0, 0});
}

// The server cannot compress it.
std::string noise(std::size_t bytes) {
  std::mt19937 random(1);
  std::string text;
  while (text.size() < bytes) {
    text += static_cast<char>(random());
  }
  return text;
}

TEST_CASE("persistence/postgres/layout: both layouts conform, with only the documented rights") {
  for (const bool is_concurrent : {false, true}) {
    database db;
    run_file(db.conninfo, script);
    db.admin.grant_documented_rights();

    check_conformance(db.of_teller, {.concurrent_appends = is_concurrent});

    CHECK(layout_in(db) == (is_concurrent ? "3" : "2"));
  }
}

TEST_CASE("persistence/postgres/layout: storage makes only a new journal concurrent") {
  for (const bool exists : {false, true}) {
    database db;
    if (exists) {
      run_file(db.conninfo, script);
    }

    casty::postgres::storage_opening opening;
    (void)casty::postgres::open_storage(db.conninfo, opening);

    CHECK(layout_in(db) == (exists ? "2" : "3"));
  }
}

TEST_CASE("persistence/postgres/layout: upgraded tables of both old layouts conform") {
  for (const std::string& dump : {dump_of_layout_1, dump_of_layout_2}) {
    for (const bool is_concurrent : {false, true}) {
      database db;
      run_file(db.conninfo, dump);
      db.admin.run("TRUNCATE casty.entities CASCADE");
      db.admin.grant_documented_rights();

      (void)casty::postgres_journal(db.conninfo, {.concurrent_appends = is_concurrent});

      check_conformance(db.of_teller, {});
      CHECK(layout_in(db) == (is_concurrent ? "3" : "2"));
    }
  }
}

TEST_CASE("persistence/postgres/layout: the owner upgrades the tables of each release at once") {
  for (const std::string release :
       {"1bf866f", "94109b0", "49a5c924", "dbd01e44", "fe771399", "b2a3626a"}) {
    CAPTURE(release);
    database db;
    run_file(db.conninfo, "tests/releases/" + release + "/journal.sql");
    db.admin.run("ALTER DATABASE " + db.name + " SET timezone = 'Asia/Kathmandu'");

    blocking_journal journal = journal_at(db.conninfo);

    CHECK(has_time_column(db));
    CHECK(layout_in(db) == "2");
    CHECK(journal.read(0, 100).events.size() == 9);
    CHECK(support::stored_seconds(journal, "bob") ==
          support::event_seconds(2, release == "b2a3626a" ? 1'799'054'156 : 0));
    CHECK(journal.admit({"shard", 1}).detail == "");
    CHECK(journal.persist_as({"shard", 1}, "bob", 2, entry(3)).detail == "");
    support::check_kept_times(journal);
  }
}

TEST_CASE("persistence/postgres/layout: an upgrade keeps layout 3") {
  database db;
  run_file(db.conninfo, dump_without_times);
  db.admin.run("UPDATE casty.layout SET version = 3");

  blocking_journal journal = journal_at(db.conninfo);

  support::check_kept_times(journal);
  CHECK(layout_in(db) == "3");
}

TEST_CASE("persistence/postgres/layout: the script adds functions for the users of the others") {
  database db;
  run_file(db.conninfo, dump_of_layout_2);
  db.admin.grant_documented_rights();
  db.admin.run("ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC");
  blocking_journal running = journal_at(db.of_teller);

  run_file(db.conninfo, script);

  CHECK(running.persist("new", 0, entry(1)).detail == "");
  CHECK(journal_at(db.of_teller).persist("new", 1, entry(2)).detail == "");
}

TEST_CASE("persistence/postgres/layout: the statistics have no events, also those of 94109b0") {
  const std::string samples = "SELECT count(*) FROM pg_stats WHERE attname = 'bytes'";
  for (const bool is_older : {false, true}) {
    database db;
    if (is_older) {
      run_file(db.conninfo, dump_of_layout_2);
      db.admin.run("ANALYZE");
      REQUIRE(db.admin.run(samples) == "2");
    }

    CHECK(journal_at(db.conninfo).persist("new", 0, entry(1)).detail == "");

    CHECK(db.admin.run(samples) == "0");
    db.admin.run("ANALYZE");
    CHECK(db.admin.run(samples) == "0");
  }
}

TEST_CASE("persistence/postgres/layout: the script restores a right that the appends need") {
  database db;
  run_file(db.conninfo, script);
  db.admin.grant_documented_rights();
  db.admin.run("REVOKE EXECUTE ON FUNCTION casty.lock_appends FROM PUBLIC");
  blocking_journal journal = journal_at(db.of_teller);
  CHECK(has(journal.persist("a", 0, entry(1)).detail, remedy));

  run_file(db.conninfo, script);

  CHECK(journal.persist("a", 0, entry(1)).detail == "");
}

TEST_CASE("persistence/postgres/layout: a write that lacks a function gets the remedy") {
  database db;
  blocking_journal running = journal_at(db.conninfo);

  db.admin.run("DROP FUNCTION casty.append_timed, casty.append_locked, casty.admit");

  CHECK(has(running.persist("a", 0, entry(1)).detail, remedy));
  CHECK(has(running.admit({"shard", 1}).detail, remedy));
  run_file(db.conninfo, script);
  CHECK(running.persist("a", 0, entry(1)).detail == "");
}

TEST_CASE("persistence/postgres/layout: first opens at the same time work with each isolation") {
  std::string dump;
  SUBCASE("of an empty database") {}
  SUBCASE("of layout 1") { dump = dump_of_layout_1; }
  for (const char* const isolation : {"repeatable read", "serializable"}) {
    database db;
    if (!dump.empty()) {
      run_file(db.conninfo, dump);
    }
    db.admin.run("ALTER DATABASE " + db.name + " SET default_transaction_isolation = '" +
                 isolation + "'; SELECT pg_advisory_lock(7161121870142)");
    std::vector<std::future<std::string>> opens(3);
    for (std::size_t at = 0; at < opens.size(); ++at) {
      opens[at] = std::async(std::launch::async, [&db, at] {
        return journal_at(db.conninfo).persist(std::to_string(at), 0, entry(1)).detail;
      });
    }
    db.admin.await_true("count(*) = 3 FROM pg_locks WHERE NOT granted");

    db.admin.run("SELECT pg_advisory_unlock_all()");

    for (std::future<std::string>& each : opens) {
      CHECK(each.get() == "");
    }
    CHECK(db.admin.run("SELECT count(*) FROM casty.layout") == "1");
  }
}

TEST_CASE("persistence/postgres/layout: an open waits for the upgrade of another process") {
  database db;
  run_file(db.conninfo, dump_without_times);
  administrator other(db.conninfo + " application_name=admin");
  other.run("BEGIN; SELECT pg_advisory_xact_lock(7161121870142); LOCK casty.events");
  auto written = std::async(std::launch::async, [&db] {
    return journal_at(db.conninfo).persist("bob", 2, entry(3)).detail;
  });
  db.admin.await_true("count(*) = 1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted");

  other.run("COMMIT");

  CHECK(written.get() == "");
}

TEST_CASE("persistence/postgres/layout: the rows that concurrent opens of 94109b0 have left open") {
  database db;
  REQUIRE_FALSE(journal_at(db.conninfo).persist("a", 0, entry(1)).failed());
  db.admin.run("INSERT INTO casty.layout VALUES(2), (2)");

  CHECK(journal_at(db.conninfo).persist("a", 1, entry(2)).detail == "");

  db.admin.run("UPDATE casty.layout SET version = 4");
  CHECK(has(refusal_at(db.conninfo), "a newer version of casty"));
}

TEST_CASE("persistence/postgres/layout: it is created in an empty schema, and with a publication") {
  database db;
  db.admin.run("CREATE SCHEMA casty AUTHORIZATION teller; CREATE PUBLICATION each FOR ALL TABLES");

  check_conformance(db.of_teller, {.concurrent_appends = true});
}

TEST_CASE("persistence/postgres/layout: a user who cannot create the tables gets the remedy") {
  const database db;

  const std::string text = refusal_at(db.of_teller);

  CHECK(has(text, remedy));
  CHECK(has(text, "permission denied"));
}

TEST_CASE("persistence/postgres/layout: another user only reads, until the script has run") {
  for (const std::string& dump : {dump_of_layout_1, dump_of_layout_2, dump_without_times}) {
    database db;
    run_file(db.conninfo, dump);
    db.admin.grant_documented_rights();
    blocking_journal journal = journal_at(db.of_teller);
    check_only_reads(journal, "the user does not own the tables");

    run_file(db.conninfo, script);

    CHECK(journal.admit({"shard", 2}).detail == "");
    CHECK(journal.persist_as({"shard", 1}, "bob", 2, entry(3)).failure == errc::conflict);
    CHECK(journal.persist_as({"shard", 2}, "bob", 2, entry(3)).detail == "");
    support::check_kept_times(journal);
    CHECK(layout_in(db) == "2");
  }
}

TEST_CASE("persistence/postgres/layout: concurrent_appends does not skip the upgrade of layout 1") {
  database db;
  run_file(db.conninfo, dump_of_layout_1);
  db.admin.grant_documented_rights();

  CHECK(has(refusal_at(db.of_teller, {.concurrent_appends = true}), remedy));

  CHECK(layout_in(db) == "1");
}

TEST_CASE("persistence/postgres/layout: only an administrator upgrades tables in a publication") {
  for (const std::string& dump : {dump_of_layout_1, dump_of_layout_2, dump_without_times}) {
    for (const std::string tables : {"ALL TABLES", "TABLE casty.snapshots"}) {
      database db;
      run_file(db.conninfo, dump);
      db.admin.run("CREATE PUBLICATION each FOR " + tables);
      blocking_journal journal = journal_at(db.conninfo);
      check_only_reads(journal, "run the script on each subscriber first");
      CHECK_FALSE(has_time_column(db));

      run_file(db.conninfo, script);

      support::check_kept_times(journal);
    }
  }
}

TEST_CASE("persistence/postgres/layout: the upgrade follows the end of a long transaction") {
  database db;
  run_file(db.conninfo, dump_without_times);
  administrator holder(db.conninfo + " application_name=admin");
  std::string reason = "a long transaction uses the table casty.events";
  SUBCASE("a dump") { holder.run("BEGIN; LOCK casty.events IN ACCESS SHARE MODE"); }
  SUBCASE("a write") { holder.run("BEGIN; LOCK casty.events IN ROW EXCLUSIVE MODE"); }
  SUBCASE("one that only the script meets") {
    db.admin.run("ALTER TABLE casty.snapshots ALTER bytes SET STATISTICS -1");
    holder.run("BEGIN; LOCK casty.snapshots IN ACCESS SHARE MODE");
    reason = "lock timeout";
  }
  blocking_journal journal = journal_at(db.conninfo);
  check_only_reads(journal, reason);
  CHECK_FALSE(has_time_column(db));

  holder.run("COMMIT");

  CHECK(when_available([&] { return journal.persist("bob", 2, entry(3)); }).detail == "");
  support::check_kept_times(journal);
}

// A running process of 0.7 calls the function that it has found earlier.
TEST_CASE("persistence/postgres/layout: the appends of release 0.7 work after an upgrade") {
  std::string dump = dump_without_times;
  std::string function = "casty.append_locked";
  SUBCASE("of tables without times") {}
  SUBCASE("of tables that have only casty.append") {
    dump = dump_of_layout_2;
    function = "casty.append";
  }
  database db;
  run_file(db.conninfo, dump);
  blocking_journal journal = journal_at(db.conninfo);

  CHECK(db.admin.run("SELECT " + function +
                     "('{\"\"}', '{0}', '{bob}', '{2}', '{1}', '{1}', '{3}', '{1}', '{x}')") ==
        "{0}");

  CHECK(journal.load("bob", 0).last == 3);
  CHECK(support::stored_seconds(journal, "bob").at(2) > 0);
  CHECK(db.admin.run("SELECT to_regproc('casty.append_locked') IS NOT NULL") == "t");
}

TEST_CASE("persistence/postgres/layout: the owner keeps its journal if a superuser upgrades it") {
  database db;
  db.admin.run("GRANT CREATE ON DATABASE " + db.name + " TO teller");
  run_file(db.of_teller, dump_of_layout_1);
  db.admin.run("DROP FUNCTION casty.save_snapshot");

  run_file(db.conninfo, script);

  blocking_journal journal = journal_at(db.of_teller);
  CHECK(journal.admit({"shard", 1}).detail == "");
  CHECK(journal.persist_as({"shard", 1}, "bob", 2, entry(3)).detail == "");
  CHECK_NOTHROW(run_file(db.of_teller, script));
}

TEST_CASE("persistence/postgres/layout: the script does not wait behind a dump") {
  const std::string dump =
      "BEGIN; LOCK casty.layout, casty.types, casty.events IN ACCESS SHARE MODE";
  database db;
  run_file(db.conninfo, dump_of_layout_1);

  db.admin.run(dump);
  CHECK_THROWS_AS(run_file(db.conninfo, script), casty::error);
  db.admin.run("COMMIT");
  run_file(db.conninfo, script);
  db.admin.run(dump);
  CHECK_NOTHROW(run_file(db.conninfo, script));
}

TEST_CASE(
    "persistence/postgres/layout: concurrent_appends is stored, and running journals follow") {
  database db;
  blocking_journal running = journal_at(db.conninfo);
  std::uint64_t last = 0;
  const auto layout_after = [&](const casty::postgres_options& options) {
    (void)casty::postgres_journal(db.conninfo, options);
    for (int each = 0; each < 2; ++each, ++last) {
      CHECK(running.persist("a", last, entry(last + 1)).detail == "");
    }
    return layout_in(db);
  };

  CHECK(layout_after({}) == "2");
  CHECK(layout_after({.concurrent_appends = true}) == "3");
  CHECK(layout_after({}) == "3");
  CHECK(layout_after({.concurrent_appends = false}) == "2");

  db.admin.grant_documented_rights();
  db.admin.run("REVOKE UPDATE ON casty.layout FROM teller");
  CHECK(has(refusal_at(db.of_teller, {.concurrent_appends = true}),
            "UPDATE casty.layout SET version = 3"));
}

TEST_CASE("persistence/postgres/layout: a name that is too long fails alone, with bad_argument") {
  const database db;
  blocking_journal journal = journal_at(db.conninfo);
  const std::string name = noise(2800);

  auto first = begin_persist(journal, "a", 0);
  auto refused = begin_persist(journal, name, 0);
  auto last = begin_persist(journal, "b", 0);

  CHECK(first.get().detail == "");
  CHECK(refused.get().failure == errc::bad_argument);
  CHECK(last.get().detail == "");
  CHECK(journal.save(name, {1, entry(1).front()}, 1).failure == errc::bad_argument);
  CHECK(journal.admit({name, 1}).failure == errc::bad_argument);
  CHECK(journal.persist(noise(2600), 0, entry(1)).detail == "");
}

TEST_CASE("persistence/postgres/layout: the schema of a type may be longer than a name") {
  const database db;
  const casty::stored_type type({"Wide", 1, noise(10'000)});

  CHECK(journal_at(db.conninfo).persist("a", 0, {{type, {}}}).detail == "");

  CHECK(journal_at(db.conninfo).load("a", 0).events.at(0).type == type);
}

TEST_CASE("persistence/postgres/layout: a running journal does not create lost tables again") {
  database db;
  blocking_journal journal = journal_at(db.conninfo);

  db.admin.run("DROP SCHEMA casty CASCADE");
  db.admin.end_journal_sessions();

  CHECK(has(journal.load("a", 0).status.detail, "the database has no journal any more"));
}

}  // namespace
