// The situations in which prepared statements break other clients of PostgreSQL.
#include "persistence/postgres/prepared_statements.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "persistence/postgres/write_batch.hpp"
#include "support/pgbouncer.hpp"
#include "support/source_path.hpp"

namespace {

using namespace support::pg;

/// The write path of a journal, whose session a test can inspect and change.
class appender {
 public:
  explicit appender(const std::string& conninfo, const casty::postgres_options& options = {})
      : session_(conninfo, options, &opening_) {}

  /// Appends the entity's next events in one transaction, with one statement for each event.
  /// Returns whether all are stored.
  [[nodiscard]] bool append(const std::string& entity, std::size_t count = 1) {
    std::vector<casty::detail::append_request> requests;
    requests.reserve(count);
    std::vector<casty::postgres::write_request> writes;
    for (std::uint64_t previous = last_[entity]; requests.size() < count; ++previous) {
      requests.push_back({entity, previous, entry(previous + 1)});
      writes.emplace_back(&requests.back());
    }
    std::vector<casty::postgres::write_result> results;
    session_.use(
        [&] { results = casty::postgres::run_writes(session_, types_, writes).of_appends; });
    last_[entity] += count;
    return results == std::vector(count, casty::postgres::write_result::stored);
  }
  /// Returns the first value of the last result.
  std::string run(const std::string& sql) {
    std::string value;
    session_.use([&] { value = session_.write(sql).back().text(0, 0); });
    return value;
  }
  [[nodiscard]] std::string prepared_count() {
    return run("SELECT count(*) FROM pg_prepared_statements");
  }

 private:
  casty::postgres::storage_opening opening_;
  casty::postgres::session session_;
  casty::postgres::type_table types_{session_};
  std::map<std::string, std::uint64_t> last_;
};

std::string stored_sequences(database& db) {
  return db.admin.run("SELECT string_agg(sequence::text, ' ' ORDER BY position) FROM casty.events");
}

void run_script(const database& db, const std::string& path) {
  administrator(db.conninfo).run(support::folder::text_of(support::source_path(path)));
}

TEST_CASE("persistence/postgres/prepared_statements: each new connection prepares its appends") {
  database db;
  appender journal(db.conninfo);
  db.admin.run("CREATE TABLE seen(message text)");
  db.admin.on_each_event("INSERT INTO seen VALUES(current_query());");

  for (int each = 0; each < 2; ++each) {
    db.admin.end_journal_sessions();
    CHECK(journal.append("a"));
    CHECK(journal.append("a"));
    CHECK(journal.prepared_count() == "2");
  }

  CHECK(db.admin.run("SELECT count(*) FROM seen WHERE message LIKE "
                     "'%;EXECUTE casty_lock_%;EXECUTE casty_append_%'") == "4");
}

TEST_CASE("persistence/postgres/prepared_statements: nothing is prepared behind a pooler") {
  std::string mode = "transaction";
  std::string settings;
  SUBCASE("of transactions") {}
  SUBCASE("of sessions") { mode = "session"; }
  SUBCASE("that sends DISCARD ALL after each transaction") {
    settings = "server_reset_query_always = 1\n";
  }
  SUBCASE("that changes the session for each transaction") {
    settings = "server_round_robin = 1\nmin_pool_size = 3\n";
  }
  const pgbouncer pooler(database::server(), mode, settings);
  database db;
  appender first(pooler.route(db.conninfo));
  appender second(pooler.route(db.conninfo));
  db.admin.on_each_event("ASSERT NOT EXISTS (SELECT FROM pg_prepared_statements);");

  for (int each = 0; each < 3; ++each) {
    CHECK(first.append("a"));
    CHECK(second.append("b"));
  }

  CHECK(stored_sequences(db) == "1 1 2 2 3 3");
}

// As behind a proxy that passes on the number of the first process, and then changes the session.
TEST_CASE("persistence/postgres/prepared_statements: a write is stored once if they vanish") {
  database db;
  appender journal(db.conninfo);
  REQUIRE(journal.append("a"));
  SUBCASE("between two writes") { journal.run("DEALLOCATE ALL; SELECT 1"); }
  SUBCASE("after the first event of a write") { db.admin.on_each_event("DEALLOCATE ALL;"); }

  CHECK(journal.append("a", 2));
  CHECK(journal.append("a"));

  CHECK(stored_sequences(db) == "1 2 3 4");
  CHECK(journal.prepared_count() == "0");
}

TEST_CASE("persistence/postgres/prepared_statements: no write follows the loss of `exclusive`") {
  database db;
  const casty::postgres_options alone{.exclusive = true, .timeout = casty::duration::seconds(2)};
  appender journal(db.conninfo, alone);
  REQUIRE(journal.append("a"));
  journal.run("DEALLOCATE ALL; SELECT pg_advisory_unlock_all()");

  SUBCASE("the journal takes the lock again") {
    CHECK(journal.append("a"));
    CHECK_THROWS_AS(appender(db.conninfo, alone), casty::postgres::failure);
    CHECK(stored_sequences(db) == "1 2");
  }
  SUBCASE("another journal has taken it") {
    const appender other(db.conninfo, alone);
    CHECK_THROWS_AS((void)journal.append("a"), casty::postgres::failure);
    CHECK(stored_sequences(db) == "1");
  }
}

TEST_CASE("persistence/postgres/prepared_statements: the check of `exclusive` does not need them") {
  const pgbouncer pooler(database::server(), "session", "");
  database db;
  const casty::postgres_options alone{.exclusive = true, .timeout = casty::duration::seconds(2)};
  std::string conninfo = db.conninfo;
  SUBCASE("before the first append") {}
  SUBCASE("behind a pooler") { conninfo = pooler.route(db.conninfo); }
  appender journal(conninfo, alone);

  journal.run("SELECT pg_advisory_unlock_all()");
  const appender other(db.conninfo, alone);

  CHECK_THROWS_AS((void)journal.append("a"), casty::postgres::failure);
  CHECK(db.admin.run("SELECT count(*) FROM casty.events") == "0");
}

TEST_CASE("persistence/postgres/prepared_statements: the check of `exclusive` keeps the lock") {
  database db;
  appender journal(db.conninfo, {.exclusive = true});
  const std::string process = journal.run("SELECT pg_backend_pid()");

  CHECK(journal.append("a"));
  db.admin.on_each_event("ASSERT false;");
  CHECK_THROWS_AS((void)journal.append("a"), casty::postgres::refusal);

  CHECK(db.admin.run("SELECT pg_try_advisory_lock(7161121870144)::text") == "false");
  CHECK(journal.run("SELECT pg_backend_pid()") == process);
}

TEST_CASE("persistence/postgres/prepared_statements: a foreign statement of its name is not run") {
  database db;
  appender journal(db.conninfo);
  REQUIRE(journal.append("a"));
  const std::string name =
      journal.run("SELECT name FROM pg_prepared_statements WHERE name LIKE 'casty_lock_%'");
  db.admin.end_journal_sessions();
  journal.run("PREPARE " + name + " AS SELECT 1 / 0; SELECT 1");

  CHECK(journal.append("a"));

  CHECK(stored_sequences(db) == "1 2");
}

TEST_CASE("persistence/postgres/prepared_statements: a write succeeds after a result has changed") {
  database db;
  appender journal(db.conninfo);
  REQUIRE(journal.append("a"));

  // The server reports "cached plan must not change result type".
  db.admin.run(
      "ALTER FUNCTION casty.lock_appends RENAME TO lock_appends_of_bigint;"
      "CREATE FUNCTION casty.lock_appends() RETURNS integer LANGUAGE sql AS "
      "'SELECT casty.lock_appends_of_bigint()::integer'");
  db.admin.on_each_event("ASSERT current_query() NOT LIKE '%EXECUTE%';");

  CHECK(journal.append("a"));
  CHECK(stored_sequences(db) == "1 2");
}

TEST_CASE("persistence/postgres/prepared_statements: they stay in use after the script has run") {
  database db;
  appender journal(db.conninfo);
  REQUIRE(journal.append("a"));

  run_script(db, "src/persistence/postgres/journal.sql");
  db.admin.on_each_event("ASSERT current_query() LIKE '%EXECUTE casty_append_%';");

  CHECK(journal.append("a"));
  CHECK(db.admin.run("SELECT last FROM casty.entities WHERE name = 'a'") == "2");
}

TEST_CASE("persistence/postgres/prepared_statements: they stay in use after a refused write") {
  database db;
  appender journal(db.conninfo);
  db.admin.on_each_event(
      "ASSERT current_query() LIKE '%EXECUTE casty_append_%';"
      "ASSERT (SELECT name FROM casty.entities WHERE id = NEW.entity) <> 'refused';");

  CHECK_THROWS_AS((void)journal.append("refused"), casty::postgres::refusal);

  CHECK(journal.append("a"));
}

TEST_CASE("persistence/postgres/prepared_statements: a lasting refusal is repeated only once") {
  database db;
  appender journal(db.conninfo);
  db.admin.run("CREATE SEQUENCE attempts");
  db.admin.on_each_event("PERFORM nextval('attempts'); RAISE feature_not_supported;");

  CHECK_THROWS_AS((void)journal.append("a"), casty::postgres::refusal);

  CHECK(db.admin.run("SELECT last_value FROM attempts") == "2");
}

TEST_CASE("persistence/postgres/prepared_statements: plans for empty tables suit large ones") {
  database db;
  appender journal(db.conninfo);
  SUBCASE("with the indexes of the journal") {}
  SUBCASE("with an operator's index") { db.admin.run("CREATE INDEX ON casty.entities(last)"); }
  db.admin.run(
      "ALTER TABLE casty.entities SET (autovacuum_enabled = off);"
      "ALTER TABLE casty.writers SET (autovacuum_enabled = off); ANALYZE");
  REQUIRE(journal.append("a"));
  db.admin.run(
      "INSERT INTO casty.writers SELECT generate_series(1, 1000)::text::bytea, 1;"
      "INSERT INTO casty.entities(name, last) SELECT name, 1 FROM casty.writers");

  // The counters include scans of a whole index, and those of earlier transactions.
  db.admin.on_each_event(
      "ASSERT (SELECT sum(pg_stat_get_xact_tuples_returned(oid)) FROM pg_class "
      "WHERE relnamespace = 'casty'::regnamespace) < 500;");

  CHECK(journal.append("a", 2));
  CHECK(journal.append("b", 2));
}

}  // namespace
