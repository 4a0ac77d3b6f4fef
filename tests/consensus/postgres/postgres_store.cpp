#include "consensus/postgres/postgres_store.hpp"

#include <cstdint>
#include <memory>
#include <string>

#include <doctest/doctest.h>

#include "support/pgbouncer.hpp"
#include "support/postgres_journals.hpp"
#include "support/postgres_passwords.hpp"
#include "support/source_path.hpp"
#include "support/store_requests.hpp"

namespace {

namespace consensus = casty::consensus;
using support::store_error_of;
using support::pg::has;

std::string refusal_at(const std::string& conninfo) {
  return store_error_of([&] { (void)consensus::connect_to_postgres(conninfo, "bank"); });
}

TEST_CASE("consensus/postgres_store: keeps the promises of the agreed log") {
  const support::postgres_server server;

  support::check_real_store([&](const std::string& cluster) {
    return consensus::connect_to_postgres(server.conninfo(), cluster);
  });
}

TEST_CASE("consensus/postgres_store: works behind PgBouncer, with the documented rights") {
  const support::postgres_server server;
  support::pg::administrator owner(server.conninfo());
  owner.run("CREATE ROLE teller LOGIN");
  const support::pg::pgbouncer pooler(server, "transaction");
  const std::string conninfo = pooler.route(server.conninfo() + " user=teller");
  CHECK(has(refusal_at(conninfo), "PostgreSQL: the tables of the cluster do not exist"));
  owner.run(support::folder::text_of(support::source_path("src/consensus/postgres/cluster.sql")));
  owner.run(
      "GRANT USAGE ON SCHEMA casty_cluster TO teller;"
      "GRANT SELECT, INSERT, UPDATE ON ALL TABLES IN SCHEMA casty_cluster TO teller");
  CHECK(has(refusal_at(conninfo), "permission denied for table entries"));

  owner.run("GRANT DELETE ON ALL TABLES IN SCHEMA casty_cluster TO teller");

  support::check_real_store([&](const std::string& cluster) {
    return consensus::connect_to_postgres(conninfo, cluster);
  });
}

TEST_CASE("consensus/postgres_store: a wrong address or role fails at once, without the password") {
  const support::postgres_server server;
  const support::folder empty;

  for (const std::string& wrong : {" host=" + empty.file(""), std::string(" user=nobody"),
                                   std::string(" dbname=none"), std::string(" 'x")}) {
    const std::string refusal = refusal_at(server.conninfo() + " password=sesame" + wrong);

    CAPTURE(refusal);
    CHECK(has(refusal, "PostgreSQL: "));
    CHECK_FALSE(has(refusal, "sesame"));
  }
}

TEST_CASE(
    "consensus/postgres_store: a standby is not read, and a failover shows as another server") {
  support::postgres_server primary;
  const auto first = consensus::connect_to_postgres(primary.conninfo(), "bank");
  REQUIRE(first->execute(consensus::first_content(0, 1, 1, {})).is_written);
  support::postgres_server standby(&primary);
  CHECK(has(refusal_at(standby.conninfo()), "read-only"));
  const auto store = consensus::connect_to_postgres(
      primary.conninfo() + " host=" + standby.host() + ',' + primary.host(), "bank");
  const std::uint64_t server = store->execute(consensus::read_log{}).server;

  primary.stop();
  CHECK(has(store_error_of([&] { (void)store->execute(consensus::read_log{}); }), "PostgreSQL: "));
  standby.promote();

  const consensus::store_reply reply = store->execute(consensus::read_log{});
  CHECK(reply.head.cluster_id == 1);
  CHECK(reply.server != server);
}

TEST_CASE("consensus/postgres_store: the documented deletion of the log keeps the lists") {
  const support::postgres_server server;
  support::pg::administrator owner(server.conninfo());
  const auto store = consensus::connect_to_postgres(server.conninfo(), "bank");
  support::check_store_requests(*store);

  owner.run("DELETE FROM casty_cluster.heads WHERE name = 'bank'");

  CHECK(store->execute(consensus::read_log{}).head == consensus::log_head());
  CHECK(store->execute(consensus::read_list{"orders"}).list == "other");
  owner.run("DELETE FROM casty_cluster.heads WHERE starts_with(name, 'bank/types/')");
  CHECK(store->execute(consensus::read_list{"orders"}).list.empty());
}

TEST_CASE("consensus/postgres_store: creates its tables beside an exclusive journal") {
  const support::pg::database db;
  const casty::journal journal = casty::postgres_journal(db.conninfo, {.exclusive = true});

  CHECK_NOTHROW((void)consensus::connect_to_postgres(db.conninfo, "bank"));
}

TEST_CASE("consensus/postgres_store: reads leave no session behind a locked table") {
  const support::pg::pgbouncer pooler(support::pg::database::server(), "transaction");
  support::pg::database db;
  const auto direct = consensus::connect_to_postgres(db.conninfo, "bank");
  const auto pooled = consensus::connect_to_postgres(pooler.route(db.conninfo), "bank");
  db.admin.run("BEGIN; LOCK casty_cluster.heads");

  CHECK_THROWS_AS((void)direct->execute(consensus::read_log{}), casty::error);
  CHECK_THROWS_AS((void)pooled->execute(consensus::read_list{"orders"}), casty::error);

  CHECK_NOTHROW(db.admin.await_true("count(*) = 0 FROM pg_locks WHERE NOT granted"));
}

TEST_CASE("consensus/postgres_store: a locked table costs no session, and is no lack of rights") {
  support::pg::database db;
  const auto store = consensus::connect_to_postgres(db.conninfo, "bank");
  (void)store->execute(consensus::read_log{});
  const std::string newest =
      "SELECT max(backend_start) FROM pg_stat_activity WHERE datname = current_database() AND "
      "backend_type = 'client backend'";
  const std::string before = db.admin.run(newest);
  db.admin.run("BEGIN; LOCK casty_cluster.heads");

  CHECK_THROWS_AS((void)store->execute(consensus::read_log{}), casty::error);
  CHECK_THROWS_AS((void)store->execute(consensus::read_log{}), casty::error);

  CHECK(db.admin.run(newest) == before);
  std::string refusal;
  try {
    (void)consensus::connect_to_postgres(db.conninfo, "bank");
  } catch (const casty::error& failed) {
    refusal = failed.what();
  }
  CHECK(refusal.find("pg_locks") != std::string::npos);
  CHECK(refusal.find("USAGE") == std::string::npos);
}

TEST_CASE("consensus/postgres_store: after a long transaction, a plain VACUUM makes reads cheap") {
  support::pg::database db;
  const auto store = consensus::connect_to_postgres(db.conninfo, "bank");
  REQUIRE(store->execute(consensus::first_content(0, 1, 1, {})).is_written);
  const auto pages_visited = [&] {
    db.admin.end_journal_sessions();  // they report their counters
    return std::stoi(
        db.admin.run("SELECT pg_stat_get_blocks_fetched('casty_cluster.heads'::regclass)"));
  };
  {
    support::pg::administrator other(db.conninfo);
    other.run("ALTER TABLE casty_cluster.heads SET (autovacuum_enabled = off)");
    other.run(
        "DO $$ BEGIN FOR each IN 1..2000 LOOP UPDATE casty_cluster.heads SET beat = each, "
        "snapshot = repeat('x', 400)::bytea; END LOOP; END $$");
    other.run("VACUUM casty_cluster.heads");
    other.run("UPDATE casty_cluster.heads SET beat = beat");
  }
  // Before PostgreSQL 15, the counters arrive with a delay.
  db.admin.await_true("pg_stat_get_tuples_updated('casty_cluster.heads'::regclass) = 2001");
  REQUIRE(db.admin.run("SELECT pg_relation_size('casty_cluster.heads') / 8192 > 100") == "t");
  const int before = pages_visited();

  CHECK(store->execute(consensus::read_log{}).head.beat == 2000);

  support::pg::await([&] { return pages_visited() > before; });
  CHECK(pages_visited() - before < 10);
}

TEST_CASE("consensus/postgres_store: passwords are turned on and changed while it runs") {
  support::pg::check_password_changes([](const std::string& conninfo) {
    const std::shared_ptr store = consensus::connect_to_postgres(conninfo, "bank");
    return [store] {
      try {
        return store->execute(consensus::keep_list{"orders", 1, "list"}).is_written;
      } catch (const casty::error&) {
        return false;
      }
    };
  });
}

}  // namespace
