// The journal beside a real standby, with streaming replication.
#include "persistence/postgres/session.hpp"

#include <atomic>
#include <cstdint>
#include <future>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "persistence/postgres/open_journal.hpp"
#include "support/postgres_journals.hpp"
#include "support/source_path.hpp"

namespace {

using namespace support::pg;

struct server_pair {
  void replicate_synchronously() {
    admin.run("ALTER SYSTEM SET synchronous_standby_names = '*'");
    admin.run("SELECT pg_reload_conf()");
    admin.await_true("count(*) = 1 FROM pg_stat_replication WHERE sync_state = 'sync'");
    admin.run("CHECKPOINT");  // the process that does it also turns the waits on
  }
  void catch_up() {
    administrator(standby.conninfo())
        .await_true("pg_last_wal_replay_lsn() >= '" + admin.run("SELECT pg_current_wal_lsn()") +
                    "'");
  }

  support::postgres_server primary;
  support::postgres_server standby{&primary};
  administrator admin{primary.conninfo() + " application_name=admin"};
  std::string standby_first = primary.conninfo() + " host=" + standby.host() + ',' + primary.host();
};

TEST_CASE("persistence/postgres/session: it writes to the primary, and reads from a lone standby") {
  server_pair servers;
  blocking_journal journal = journal_at(servers.standby_first);
  CHECK(journal.persist("a", 0, entry(1)).detail == "");
  servers.catch_up();

  blocking_journal reader = journal_at(servers.standby.conninfo());
  CHECK(reader.load("a", 0).last == 1);
  CHECK(reader.read(0, 10).events.size() == 1);
  CHECK(reader.read(1000, 10).status.detail == "");  // a standby may be behind its reader

  (void)casty::postgres_journal(servers.standby_first, {.concurrent_appends = true});
  servers.catch_up();
  CHECK(has(reader.read(0, 10).status.detail, "connect projections to the primary server"));
  CHECK(has(reader.persist("a", 1, entry(2)).detail, "read-only"));

  servers.primary.stop();
  CHECK(has(journal.load("a", 0).status.detail, "the server is a standby"));
}

TEST_CASE(
    "persistence/postgres/session: it reads old tables on a standby, and upgrades a primary") {
  server_pair servers;
  administrator(servers.primary.conninfo())
      .run(support::folder::text_of(support::source_path("tests/releases/1bf866f/journal.sql")));
  servers.catch_up();
  servers.primary.stop();

  blocking_journal journal = journal_at(servers.standby_first);
  CHECK(journal.read(0, 100).events.size() == 9);
  CHECK(has(journal.persist("bob", 2, entry(3)).detail, "the connection is read-only"));
  CHECK(when_available([&] { return journal.load("bob", 0); }).last == 2);

  servers.primary.start();

  CHECK(when_available([&] { return journal.persist("bob", 2, entry(3)); }).detail == "");
  CHECK(journal.read(0, 100).events.size() == 10);
}

TEST_CASE("persistence/postgres/open_journal: it finds a standby that commits do not wait for") {
  const auto has_only_asynchronous_standbys = [](const std::string& conninfo) {
    casty::postgres::storage_opening opening;
    (void)casty::postgres::open_storage(conninfo, opening);
    return opening.has_only_asynchronous_standbys;
  };
  server_pair servers;
  servers.admin.await_true("count(*) = 1 FROM pg_stat_replication");
  CHECK(has_only_asynchronous_standbys(servers.primary.conninfo()));
  CHECK(has_only_asynchronous_standbys(servers.standby_first));

  servers.replicate_synchronously();
  CHECK_FALSE(has_only_asynchronous_standbys(servers.primary.conninfo()));
  const std::string with_commits = servers.primary.conninfo() + " options=-csynchronous_commit=";
  CHECK_FALSE(has_only_asynchronous_standbys(with_commits + "off"));
  CHECK(has_only_asynchronous_standbys(with_commits + "local"));

  const support::postgres_server alone;
  CHECK_FALSE(has_only_asynchronous_standbys(alone.conninfo()));
}

TEST_CASE("persistence/postgres/session: a promotion under load loses no acknowledged event") {
  for (const bool is_concurrent : {false, true}) {
    server_pair servers;
    servers.replicate_synchronously();
    std::atomic<bool> is_done = false;
    std::vector<std::atomic<std::uint64_t>> acknowledged(4);
    // Behaves like an entity, which recovers after each failure. Returns the number of lost events.
    const auto write = [&](std::size_t number) {
      blocking_journal journal =
          journal_at(servers.standby_first, {.concurrent_appends = is_concurrent});
      const std::string entity = std::to_string(number);
      for (std::uint64_t last = 0; !is_done;) {
        if (!journal.persist(entity, last, entry(last + 1)).failed()) {
          acknowledged[number] = ++last;
          continue;
        }
        last = when_available([&] { return journal.load(entity, 0, 1); }).last;
        if (last < acknowledged[number]) {
          return acknowledged[number] - last;
        }
      }
      return std::uint64_t{0};
    };
    const auto await_progress = [&] {
      for (const std::atomic<std::uint64_t>& each : acknowledged) {
        await([&each, goal = each + 50] { return each >= goal; });
      }
    };
    std::vector<std::future<std::uint64_t>> writers(acknowledged.size());
    for (std::size_t at = 0; at < writers.size(); ++at) {
      writers[at] = std::async(std::launch::async, write, at);
    }

    const auto fail_over = [&] {
      await_progress();
      servers.primary.stop();
      servers.standby.promote();
      await_progress();
    };

    CHECK_NOTHROW(fail_over());

    is_done = true;
    blocking_journal reader = journal_at(servers.standby_first);
    for (std::size_t at = 0; at < writers.size(); ++at) {
      CHECK(writers[at].get() == 0);
      CHECK(reader.load(std::to_string(at), 0, 1).last == acknowledged[at]);
    }
  }
}

TEST_CASE("persistence/postgres/session: a commit that the standby lacks is not acknowledged") {
  server_pair servers;
  servers.replicate_synchronously();
  blocking_journal journal = journal_at(servers.primary.conninfo());
  REQUIRE_FALSE(journal.persist("a", 0, entry(1)).failed());
  servers.standby.stop();
  auto written = begin_persist(journal, "a", 1);
  const std::string waiting = " FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
  servers.admin.await_true("count(*) = 1" + waiting);

  servers.admin.run("SELECT pg_cancel_backend(pid)" + waiting);
  servers.admin.await_true("count(*) = 1" + waiting + " AND query LIKE '%casty.admit%'");

  CHECK_FALSE(written.is_ready_within({}));
  servers.standby.start();
  CHECK(written.get().failure == errc::unavailable);
  CHECK(journal.load("a", 0).last == 2);
}

TEST_CASE("persistence/postgres/session: a reader is told of events that a failover has lost") {
  server_pair servers;
  blocking_journal journal = journal_at(servers.standby_first);
  REQUIRE_FALSE(journal.persist("a", 0, entry(1)).failed());
  servers.catch_up();
  servers.standby.stop();
  REQUIRE_FALSE(journal.persist("a", 1, std::vector(100, entry(2).front())).failed());
  const std::uint64_t position = journal.read(0, 1000).events.back().position;

  servers.primary.stop();
  servers.standby.start();
  servers.standby.promote();

  const casty::journal_status status = journal.read(position, 1000).status;
  CHECK(status.failure == errc::corrupt);
  CHECK(has(status.detail, "the reader is at position 101"));
  CHECK(journal.read(0, 1000).events.size() == 1);
}

}  // namespace
