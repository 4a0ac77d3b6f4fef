#include "persistence/postgres/session.hpp"

#include <memory>
#include <optional>
#include <string>

#include <doctest/doctest.h>

#include "support/postgres_journals.hpp"
#include "support/postgres_passwords.hpp"

namespace {

using namespace support::pg;

TEST_CASE("persistence/postgres/session: no operation fails after the end of an idle connection") {
  support::postgres_server server;
  for (const bool is_exclusive : {false, true}) {
    blocking_journal journal = journal_at(server.conninfo(), {.exclusive = is_exclusive});
    const std::string entity = is_exclusive ? "a" : "b";
    REQUIRE_FALSE(journal.persist(entity, 0, entry(1)).failed());

    server.stop();
    server.start();
    CHECK(journal.persist(entity, 1, entry(2)).detail == "");

    administrator(server.conninfo()).end_journal_sessions();
    CHECK(journal.load(entity, 0).events.size() == 2);
  }
}

TEST_CASE("persistence/postgres/session: a connection is closed once the server announces that") {
  database db;
  casty::postgres::connection idle(db.conninfo, casty::duration::seconds(60));
  const std::string schema(
      idle.execute("CREATE TEMP TABLE kept(); SELECT pg_my_temp_schema()::regnamespace")
          .back()
          .text(0, 0));
  CHECK_FALSE(idle.is_closed());

  // The process cannot end before it has removed its temporary table.
  db.admin.run("BEGIN; LOCK " + schema + ".kept; SELECT pg_terminate_backend(" +
               std::to_string(idle.announced_pid()) + ")");
  db.admin.await_true("count(*) = 1 FROM pg_locks WHERE NOT granted");

  CHECK(idle.is_closed());
}

TEST_CASE("persistence/postgres/session: a write whose connection breaks is repeated, once") {
  database db;
  blocking_journal journal = journal_at(db.conninfo);
  db.admin.run("CREATE SEQUENCE attempts");
  db.admin.on_each_event(
      "IF nextval('attempts') <> 2 THEN PERFORM pg_terminate_backend(pg_backend_pid()), "
      "pg_sleep(60); END IF;");

  CHECK(journal.persist("a", 0, entry(1)).detail == "");
  CHECK(journal.persist("a", 1, entry(2)).failure == errc::unavailable);

  CHECK(db.admin.run("SELECT last_value FROM attempts") == "4");
  CHECK(when_available([&] { return journal.load("a", 0); }).last == 1);
}

TEST_CASE("persistence/postgres/session: it leaves a connection that has become read-only") {
  database db;
  blocking_journal journal = journal_at(db.conninfo);
  REQUIRE_FALSE(journal.persist("a", 0, entry(1)).failed());
  const std::string setting = "ALTER DATABASE " + db.name + " SET default_transaction_read_only = ";
  db.admin.run(setting + "on");
  db.admin.end_journal_sessions();
  CHECK(has(journal.persist("a", 1, entry(2)).detail, "read-only"));
  CHECK(when_available([&] { return journal.load("a", 0); }).last == 1);

  db.admin.run(setting + "off");

  CHECK(journal.persist("a", 1, entry(2)).detail == "");
}

TEST_CASE("persistence/postgres/session: a write that has timed out never follows a recovery") {
  for (const bool is_concurrent : {false, true}) {
    database db;
    REQUIRE_FALSE(journal_at(db.conninfo, {.concurrent_appends = is_concurrent})
                      .persist("a", 0, entry(1))
                      .failed());
    blocking_journal journal = journal_at(db.conninfo, {.timeout = casty::duration::seconds(2)});
    // Otherwise the write below would end with the timeout of its PREPARE, and never be sent.
    (void)when_available([&] { return journal.persist("b", 0, entry(1)); });
    REQUIRE(when_available([&] { return journal.load("a", 0); }).last == 1);
    const pid_t former = db.admin.journal_pid();
    {
      // The write waits in its socket. It gets that far because its event has no bytes to send
      // first.
      const suspension silent(former);
      CHECK(journal.persist("a", 1, {{entry(2).front().type, {}}}).failure == errc::unavailable);
      CHECK(when_available([&] { return journal.load("a", 0); }).last == 1);
    }

    db.admin.await_true("count(*) = 0 FROM pg_stat_activity WHERE pid = " + std::to_string(former));

    CHECK(when_available([&] { return journal.load("a", 0); }).last == 1);
    CHECK(journal.persist("a", 1, entry(2)).detail == "");
  }
}

TEST_CASE("persistence/postgres/session: commits wait for the disk, also after a reload") {
  const support::postgres_server server;
  blocking_journal journal = journal_at(server.conninfo());
  administrator admin(server.conninfo());
  admin.run("CREATE TABLE seen(setting text)");
  admin.on_each_event("INSERT INTO seen VALUES(current_setting('synchronous_commit'));");
  std::uint64_t last = 0;
  const auto setting_with = [&](const std::string& configured) {
    admin.run("ALTER SYSTEM SET synchronous_commit = " + configured);
    admin.run("TRUNCATE seen; SELECT pg_reload_conf()");
    admin.await_true("current_setting('synchronous_commit') = '" + configured + "'");
    CHECK(journal.persist("a", last, entry(last + 1)).detail == "");
    ++last;
    return admin.run("SELECT setting FROM seen");
  };

  CHECK(setting_with("off") == "on");
  admin.end_journal_sessions();
  CHECK(setting_with("off") == "on");
}

TEST_CASE("persistence/postgres/session: the end of a journal does not wait for a silent server") {
  const support::postgres_server server;
  administrator admin(server.conninfo());
  const pid_t listener = std::stoi(admin.run("SELECT pg_read_file('postmaster.pid')"));
  // The test would not end in time if the journal waited so long.
  std::optional journal =
      casty::postgres_journal(server.conninfo(), {.timeout = casty::duration::seconds(3600)});
  std::optional<suspension> backend;
  SUBCASE("that has a write") { backend.emplace(admin.journal_pid()); }
  SUBCASE("that does not complete a new connection") { admin.end_journal_sessions(); }
  const suspension silent(listener);
  blocking_journal caller(casty::in_memory_journal());
  auto written = caller.begin<casty::journal_status>(
      [&](auto done) { (*journal)->persist("a", 0, entry(1), std::move(done)); });

  journal.reset();

  CHECK(has(written.get().detail, "the server has not responded for 2000 ms"));
}

TEST_CASE("persistence/postgres/session: passwords are turned on and changed while it runs") {
  check_password_changes([](const std::string& conninfo) {
    const auto journal = std::make_shared<blocking_journal>(casty::postgres_journal(conninfo));
    return [journal, count = 0]() mutable {
      return !journal->persist(std::to_string(++count), 0, entry(1)).failed();
    };
  });
}

}  // namespace
