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

void run_file(const std::string& conninfo, const std::string& path) {
  administrator(conninfo).run(support::folder::text_of(support::source_path(path)));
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

    (void)casty::postgres::open_storage(db.conninfo);

    CHECK(layout_in(db) == (exists ? "2" : "3"));
  }
}

TEST_CASE(
    "persistence/postgres/layout: a journal of 94109b0 conforms without the newer functions") {
  for (const bool is_concurrent : {false, true}) {
    database db;
    run_file(db.conninfo, dump_of_layout_2);
    db.admin.run("TRUNCATE casty.entities CASCADE");
    db.admin.grant_documented_rights();

    check_conformance(db.of_teller, {.concurrent_appends = is_concurrent});

    CHECK(db.admin.run("SELECT to_regproc('casty.append_locked') IS NULL") == "t");
  }
}

TEST_CASE("persistence/postgres/layout: the script adds functions for the users of the others") {
  database db;
  run_file(db.conninfo, dump_of_layout_2);
  db.admin.grant_documented_rights();
  db.admin.run("ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC");
  blocking_journal running = journal_at(db.of_teller);

  run_file(db.conninfo, script);

  CHECK(running.persist("new", 0, entry(1)).detail == "");
  db.admin.run("DROP FUNCTION casty.append");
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

TEST_CASE("persistence/postgres/layout: a running journal continues without the newer functions") {
  for (const char* const change : {"DROP FUNCTION casty.lock_appends",
                                   "REVOKE EXECUTE ON FUNCTION casty.lock_appends FROM PUBLIC"}) {
    database db;
    run_file(db.conninfo, script);
    db.admin.grant_documented_rights();
    blocking_journal running = journal_at(db.of_teller);

    db.admin.run(change);

    CHECK(has(running.persist("a", 0, entry(1)).detail, "lock_appends"));
    CHECK(running.persist("a", 0, entry(1)).detail == "");
  }
}

TEST_CASE("persistence/postgres/layout: a write that lacks a function gets the remedy") {
  database db;
  blocking_journal running = journal_at(db.conninfo);

  db.admin.run("DROP FUNCTION casty.append_timed, casty.append_locked, casty.admit");

  CHECK(has(running.persist("a", 0, entry(1)).detail, "psql -f PREFIX/share/casty/journal.sql"));
  CHECK(has(running.admit({"shard", 1}).detail, "psql -f PREFIX/share/casty/journal.sql"));
  run_file(db.conninfo, script);
  CHECK(running.persist("a", 0, entry(1)).detail == "");
}

TEST_CASE("persistence/postgres/layout: first opens at the same time work with each isolation") {
  for (const char* const isolation : {"repeatable read", "serializable"}) {
    database db;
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

  CHECK(has(text, "psql -f PREFIX/share/casty/journal.sql"));
  CHECK(has(text, "permission denied"));
}

TEST_CASE("persistence/postgres/layout: layout 1 opens unchanged, until sharding needs layout 2") {
  database db;
  run_file(db.conninfo, dump_of_layout_1);
  db.admin.grant_documented_rights();
  blocking_journal journal = journal_at(db.of_teller);

  CHECK(journal.persist("bob", 2, entry(3)).detail == "");
  CHECK(journal.persist("bob", 2, entry(3)).failure == errc::conflict);
  CHECK(journal.save("bob", {3, entry(3).front()}, 1).detail == "");
  CHECK(journal.delete_to("bob", 1).detail == "");
  CHECK(journal.load("bob", 0).events.size() == 2);
  CHECK(journal.read(0, 100).events.size() == 9);
  CHECK(journal_at(db.conninfo).entities("", 10).entities.size() == 2);
  CHECK(layout_in(db) == "1");
  CHECK(has(journal.admit({"shard", 1}).detail, "share/casty/journal.sql"));
  CHECK(has(refusal_at(db.of_teller, {.concurrent_appends = true}), "share/casty/journal.sql"));

  run_file(db.conninfo, script);

  CHECK(journal.admit({"shard", 2}).detail == "");
  CHECK(journal.persist_as({"shard", 1}, "bob", 3, entry(4)).failure == errc::conflict);
  CHECK(journal.persist_as({"shard", 2}, "bob", 3, entry(4)).detail == "");
  CHECK(layout_in(db) == "2");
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

// The tables of release 0.5, with one event of the entity "old".
struct database_without_times : database {
  database_without_times() {
    run_file(conninfo, "tests/releases/fe771399/journal.sql");
    admin.grant_documented_rights();
    REQUIRE(journal_at(of_teller).persist("old", 0, support::events_at({7})).detail == "");
  }
  [[nodiscard]] bool has_column() {
    return admin.run("SELECT count(*) FROM pg_attribute WHERE attname = 'committed_at'") == "1";
  }
  // A running journal looks for the column only once a second.
  static void await_times(blocking_journal& journal) {
    std::uint64_t last = 0;
    await([&] {
      REQUIRE(journal.persist("probe", last, support::events_at({7})).detail == "");
      return support::seconds_in(journal.load("probe", last++).events).at(0) == 7;
    });
  }
};

TEST_CASE("persistence/postgres/layout: the owner adds times, and older events get none") {
  database_without_times db;
  db.admin.run("ALTER DATABASE " + db.name + " SET timezone = 'Asia/Kathmandu'");

  blocking_journal journal = journal_at(db.conninfo);

  CHECK(support::stored_seconds(journal, "old") == support::event_seconds{0});
  support::check_kept_times(journal);
  CHECK(layout_in(db) == "2");
}

TEST_CASE("persistence/postgres/layout: another user stores times after the script has run") {
  database_without_times db;
  db.admin.run("ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC");
  blocking_journal running = journal_at(db.of_teller);
  CHECK(support::stored_seconds(running, "old") == support::event_seconds{0});
  CHECK_FALSE(db.has_column());

  run_file(db.conninfo, script);

  support::check_kept_times(running);
}

TEST_CASE("persistence/postgres/layout: times wait for the end of a dump or a publication") {
  database_without_times db;
  std::string ending = "COMMIT";
  SUBCASE("a dump") { db.admin.run("BEGIN; LOCK casty.events IN ACCESS SHARE MODE"); }
  SUBCASE("a publication") {
    db.admin.run("CREATE PUBLICATION each FOR ALL TABLES");
    ending = "DROP PUBLICATION each";
  }
  blocking_journal running = journal_at(db.conninfo);
  CHECK(running.persist("a", 0, entry(1)).detail == "");
  CHECK_FALSE(db.has_column());

  db.admin.run(ending);

  database_without_times::await_times(running);
}

TEST_CASE("persistence/postgres/layout: a journal opens without times behind a long write") {
  database_without_times db;
  db.admin.run("BEGIN; LOCK casty.events IN ROW EXCLUSIVE MODE");

  blocking_journal journal = journal_at(db.conninfo);

  CHECK(journal.persist("a", 0, entry(1)).detail == "");
  CHECK_FALSE(db.has_column());
}

TEST_CASE("persistence/postgres/layout: a running journal continues without the column of times") {
  database_without_times db;
  run_file(db.conninfo, script);
  blocking_journal running = journal_at(db.of_teller);

  db.admin.run("ALTER TABLE casty.events DROP committed_at");

  CHECK(support::stored_seconds(running, "old") == support::event_seconds{0});
  CHECK(has(running.persist("a", 0, entry(1)).detail, "committed_at"));
  CHECK(running.persist("a", 0, entry(1)).detail == "");
}

}  // namespace
