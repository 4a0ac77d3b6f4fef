// The journal behind a real PgBouncer.
#include "persistence/postgres/session.hpp"

#include <sys/socket.h>
#include <sys/un.h>

#include <string>

#include <doctest/doctest.h>

#include "support/pgbouncer.hpp"
#include "support/source_path.hpp"

namespace {

using namespace support::pg;

TEST_CASE("persistence/postgres/session: both layouts conform through a pooler of transactions") {
  const pgbouncer pooler(database::server(), "transaction");
  for (const bool is_concurrent : {false, true}) {
    database db;
    (void)casty::postgres_journal(pooler.route(db.conninfo));
    db.admin.grant_documented_rights();

    check_conformance(pooler.route(db.of_teller), {.concurrent_appends = is_concurrent});
  }
}

TEST_CASE("persistence/postgres/session: it upgrades old tables through a pooler of transactions") {
  const pgbouncer pooler(database::server(), "transaction");
  const database db;
  administrator(db.conninfo)
      .run(support::folder::text_of(support::source_path("tests/releases/1bf866f/journal.sql")));

  blocking_journal journal = journal_at(pooler.route(db.conninfo));

  CHECK(journal.admit({"shard", 1}).detail == "");
  CHECK(journal.persist_as({"shard", 1}, "bob", 2, entry(3)).detail == "");
  CHECK(journal.read(0, 100).events.size() == 10);
}

TEST_CASE("persistence/postgres/session: it leaves nothing in the sessions of a pool") {
  const pgbouncer pooler(database::server(), "transaction");
  database db;
  db.admin.run("ALTER DATABASE " + db.name + " SET synchronous_commit = off");
  administrator other(pooler.route(db.conninfo) + " application_name=casty");
  const std::string state =
      "SELECT concat(pg_backend_pid(), (SELECT string_agg(name, ',') FROM pg_settings "
      "WHERE source = 'session' AND setting <> reset_val), current_setting('synchronous_commit'), "
      "(SELECT count(*) FROM pg_prepared_statements), "
      "(SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'))";
  const std::string before = other.run(state);

  blocking_journal journal = journal_at(pooler.route(db.conninfo));
  CHECK(journal.admit({"shard", 1}).detail == "");
  CHECK(journal.persist("a", 0, entry(1)).detail == "");
  CHECK(journal.load("a", 0).last == 1);
  CHECK(journal.read(0, 10).events.size() == 1);

  CHECK(other.run(state) == before);
}

TEST_CASE("persistence/postgres/session: it notices an emptied journal behind a pooler") {
  const pgbouncer pooler(database::server(), "transaction");
  const database db;
  casty::postgres::storage_opening opening;
  blocking_journal journal(casty::postgres::open_storage(pooler.route(db.conninfo), opening));
  REQUIRE(journal.persist("a", 0, entry(1)).detail == "");

  administrator(db.conninfo).run("TRUNCATE casty.entities, casty.writers CASCADE");

  CHECK(has(journal.load("a", 0).status.detail, "has another journal"));
}

TEST_CASE("persistence/postgres/session: exclusive works only with a pooler of sessions") {
  const pgbouncer transactions(database::server(), "transaction");
  const pgbouncer sessions(database::server(), "session");
  const database db;
  const casty::postgres_options alone{.exclusive = true, .timeout = casty::duration::seconds(3)};

  CHECK(has(refusal_at(transactions.route(db.conninfo), alone), "pool_mode = session"));

  const casty::journal first = casty::postgres_journal(sessions.route(db.conninfo), alone);
  CHECK(has(refusal_at(sessions.route(db.conninfo), alone), "another process has the journal"));
}

// Like a broken network, for all connections of this process.
void cut_connections_to(const pgbouncer& pooler) {
  for (int descriptor = 0; descriptor < 1024; ++descriptor) {
    sockaddr_un peer = {};
    socklen_t size = sizeof(peer) - 1;
    if (::getpeername(descriptor, reinterpret_cast<sockaddr*>(&peer), &size) == 0 &&
        peer.sun_family == AF_UNIX && has(peer.sun_path, pooler.socket_folder())) {
      ::shutdown(descriptor, SHUT_RDWR);
    }
  }
}

TEST_CASE(
    "persistence/postgres/session: a former owner does not end the session of its successor") {
  // Without a reset, the next client of the pool also inherits the locks.
  for (const char* const reset : {"DISCARD ALL", "SELECT 1"}) {
    const pgbouncer pooler(database::server(), "session",
                           "server_reset_query = " + std::string(reset) + '\n');
    database db;
    const casty::postgres_options alone{.exclusive = true, .timeout = casty::duration::seconds(2)};
    blocking_journal first = journal_at(pooler.route(db.conninfo), alone);
    REQUIRE(first.persist("a", 0, entry(1)).detail == "");
    const std::string holder = "SELECT min(pid) FROM pg_locks WHERE locktype = 'advisory'";
    const std::string former = db.admin.run(holder);
    cut_connections_to(pooler);
    db.admin.await_true("query = '" + std::string(reset) + "' AND state = 'idle' " +
                        "FROM pg_stat_activity WHERE pid = " + former);
    blocking_journal second = journal_at(pooler.route(db.conninfo), alone);
    REQUIRE(db.admin.run(holder) == former);

    CHECK(has(first.persist("a", 1, entry(2)).detail, "another process has the journal"));

    CHECK(second.persist("b", 0, entry(1)).detail == "");
    CHECK(db.admin.run(holder) == former);
  }
}

TEST_CASE("persistence/postgres/session: behind a pooler, it continues after a restart") {
  support::postgres_server server;
  const pgbouncer pooler(server, "transaction");
  blocking_journal journal = journal_at(pooler.route(server.conninfo()));
  REQUIRE_FALSE(journal.persist("a", 0, entry(1)).failed());

  server.stop();
  server.start();

  CHECK(journal.persist("a", 1, entry(2)).detail == "");
}

}  // namespace
