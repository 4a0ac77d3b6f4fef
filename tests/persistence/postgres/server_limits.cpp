#include "persistence/postgres/server_limits.hpp"

#include <string>

#include <doctest/doctest.h>

#include "support/pgbouncer.hpp"
#include "support/source_path.hpp"

namespace {

using namespace support::pg;
using casty::duration;
using casty::postgres::connection;

const std::string is_at_rest =
    "count(*) = 0 FROM pg_stat_activity WHERE datname = current_database() AND "
    "application_name = 'casty' AND state <> 'idle'";

TEST_CASE("persistence/postgres/server_limits: reads and writes have limits, also in a pool") {
  const pgbouncer pooler(database::server(), "transaction");
  const database db;
  const char* const limits =
      "SELECT current_setting('lock_timeout') || ' ' || current_setting('statement_timeout')";
  for (const std::string& conninfo : {db.conninfo, pooler.route(db.conninfo)}) {
    connection server(conninfo, duration::seconds(30));

    CHECK(std::string(server.ask(limits).text(0, 0)) == "27s 31s");
    CHECK(std::string(server.execute(limits).at(0).text(0, 0)) == "27s 31s");
    CHECK(std::string(server.execute(limits + std::string(1'000'000, ' ')).at(0).text(0, 0)) ==
          "27s 630s");
  }
  CHECK(administrator(pooler.route(db.conninfo)).run(limits) == "0 0");
  CHECK(connection(db.conninfo, duration::max()).ask(limits).count() == 1);
}

TEST_CASE("persistence/postgres/server_limits: only a session without a pooler gets keepalives") {
  const pgbouncer pooler(database::server(), "transaction");
  const database db;
  const auto settings_at = [](const std::string& conninfo) {
    return connection(conninfo, duration::seconds(30))
        .ask("SELECT FROM pg_settings WHERE name LIKE 'tcp%' AND source = 'session'")
        .count();
  };

  CHECK(settings_at(db.conninfo) == 4);
  CHECK(settings_at(pooler.route(db.conninfo)) == 0);
}

TEST_CASE("persistence/postgres/server_limits: no session stays behind a locked table") {
  const pgbouncer pooler(database::server(), "transaction");
  database db;
  (void)casty::postgres_journal(db.conninfo);
  const casty::postgres_options impatient{.timeout = duration::seconds(1)};
  blocking_journal journal = journal_at(pooler.route(db.conninfo), impatient);
  administrator holder(db.conninfo + " application_name=admin");
  holder.run("BEGIN; LOCK casty.layout, casty.events");

  CHECK(journal.load("a", 0).status.failure == errc::unavailable);
  CHECK(refusal_at(db.conninfo, impatient) != "");

  CHECK_NOTHROW(db.admin.await_true(is_at_rest));
}

TEST_CASE("persistence/postgres/server_limits: the server ends work that its client has left") {
  const pgbouncer pooler(database::server(), "transaction");
  database db;
  std::string sql = "SELECT pg_advisory_xact_lock(1);";
  const bool has_check = db.admin.run("SHOW server_version_num") >= "140000";
  SUBCASE("one long statement, without a check of the client") {
    sql += has_check ? "SET LOCAL client_connection_check_interval = 0;" : "";
    sql += "SELECT pg_sleep(600)";
  }
  SUBCASE("many short statements") {
    for (int each = 0; each < (has_check ? 100 : 2); ++each) {
      sql += "SELECT pg_sleep(1);";
    }
  }

  CHECK_THROWS_AS(connection(pooler.route(db.conninfo), duration::seconds(1)).execute(sql),
                  casty::error);

  CHECK_NOTHROW(db.admin.await_true(is_at_rest));
  CHECK(db.admin.run("SELECT pg_advisory_xact_lock(1); SELECT true") == "t");
}

TEST_CASE("persistence/postgres/server_limits: a result that keeps arriving is not cut off") {
  const database db;
  connection server(db.conninfo, duration::seconds(1));

  CHECK(
      server.ask("SELECT repeat('x', 20000), pg_sleep(0.05) FROM generate_series(1, 42)").count() ==
      42);
}

TEST_CASE("persistence/postgres/server_limits: upgrades and deletions outlast the timeout") {
  database db;
  administrator(db.conninfo)
      .run(support::folder::text_of(support::source_path("tests/releases/1bf866f/journal.sql")));
  db.admin.run(
      "CREATE FUNCTION delay() RETURNS trigger AS $$ BEGIN PERFORM pg_sleep(2.2); RETURN NULL; "
      "END $$ LANGUAGE plpgsql;"
      "CREATE TRIGGER delay AFTER INSERT ON casty.layout EXECUTE FUNCTION delay();"
      "CREATE TRIGGER delay AFTER DELETE ON casty.events EXECUTE FUNCTION delay()");

  const casty::postgres_options impatient{.timeout = duration::seconds(1)};
  await([&] { return refusal_at(db.conninfo, impatient).empty(); });
  db.admin.await_true("version = 2 FROM casty.layout");
  blocking_journal journal = journal_at(db.conninfo, impatient);
  CHECK(when_available([&] { return journal.admit({"shard", 1}); }).detail == "");
  (void)journal.delete_to("bob", 1);

  CHECK(when_available([&] { return journal.load("bob", 0); }).first == 2);
}

TEST_CASE("persistence/postgres/server_limits: a stranger with the lock of appends can be barred") {
  database db;
  blocking_journal journal = journal_at(db.conninfo);
  administrator stranger(db.of_teller);
  stranger.run("SELECT pg_advisory_lock(7161121870143)");
  blocking_journal impatient = journal_at(db.conninfo, {.timeout = duration::seconds(1)});
  await([&] { return has(impatient.persist("a", 0, entry(1)).detail, "pg_locks"); });

  db.admin.run("REVOKE CONNECT ON DATABASE " + db.name + " FROM PUBLIC");
  db.admin.run("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'teller'");

  CHECK_THROWS_AS(administrator{db.of_teller}, casty::error);
  CHECK(journal.persist("a", 0, entry(1)).detail == "");
}

}  // namespace
