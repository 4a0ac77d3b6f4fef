// A node with a `data_dir`, and real databases.
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string>

#include <doctest/doctest.h>

#include "casty/cluster/system.hpp"
#include "casty/persistence/postgres_journal.hpp"
#include "cluster/services/storage_place.hpp"
#include "persistence/postgres/open_journal.hpp"
#include "support/folder.hpp"
#include "support/postgres_journals.hpp"

namespace storage_opening_test {
namespace {

using doctest::Contains;
using support::pg::administrator;
using support::pg::entry;

struct deployment {
  deployment() {
    admin.run("CREATE DATABASE bank");
    admin.run("CREATE DATABASE other");
  }

  // Stores one more event. Returns their number, or the error of the start.
  [[nodiscard]] std::string run(const std::string& storage,
                                const std::string& data_dir = "state") const try {
    casty::cluster_options options{.port = 0, .workers = 1, .log = casty::log_level::off};
    options.data_dir = files.file(data_dir);
    options.storage = storage;
    std::filesystem::remove(options.data_dir + "/cluster.db");  // it has the former port
    casty::clustered_actor_system node(options);
    casty::testkit::blocking_journal journal(node.storage());
    const std::uint64_t last = journal.load("a", 0).last;
    REQUIRE_FALSE(journal.persist("a", last, entry(1)).failed());
    return std::to_string(last + 1);
  } catch (const casty::error& refused) {
    return refused.what();
  }
  [[nodiscard]] std::string database(const std::string& name) const {
    return server.conninfo() + " dbname=" + name;
  }
  void recreate_bank(const std::string& from = "template0") {
    admin.run("DROP DATABASE bank WITH (FORCE)");
    admin.run("CREATE DATABASE bank TEMPLATE " + from);
  }
  [[nodiscard]] bool has_journal(const std::string& name) const {
    return administrator(database(name)).run("SELECT to_regclass('casty.layout') IS NULL") != "t";
  }

  support::folder files;
  support::postgres_server server;
  administrator admin{server.conninfo()};
};

TEST_CASE_FIXTURE(deployment, "cluster/services/storage_opening: another database is refused") {
  REQUIRE(run(database("bank")) == "1");

  CHECK(run(database("other")).c_str() == Contains("storage has changed"));
  CHECK_FALSE(has_journal("other"));

  recreate_bank();
  CHECK(run(database("bank")).c_str() == Contains("is empty, but this node has used it"));
  CHECK_FALSE(has_journal("bank"));
  (void)casty::postgres_journal(database("bank"));  // an administrator has created the tables
  CHECK(run(database("bank")).c_str() == Contains("is empty, but this node has used it"));
  REQUIRE(run(database("bank"), "new node") == "1");
  CHECK(run(database("bank")).c_str() == Contains("has another journal"));
}

TEST_CASE_FIXTURE(deployment, "cluster/services/storage_opening: a journal may have any name") {
  REQUIRE(run(database("bank")) == "1");
  CHECK(run("postgresql:///bank?user=casty&host=/nowhere," + server.host()) == "2");

  admin.run("CREATE DATABASE restored TEMPLATE bank");
  CHECK(run(database("restored")) == "3");

  support::postgres_server standby(&server);
  standby.promote();
  CHECK(run(standby.conninfo() + " dbname=restored") == "4");
}

TEST_CASE_FIXTURE(deployment,
                  "cluster/services/storage_opening: data of 0.7 is known by its name") {
  REQUIRE(run(database("other"), "another node") == "1");
  REQUIRE(run(database("bank")) == "1");
  const std::uint64_t identity = casty::cluster::recorded_storage(files.file("state")).identity;

  administrator(database("bank")).run("DELETE FROM casty.writers");  // as in a backup of 0.7
  CHECK(run(database("bank")) == "2");
  CHECK(casty::cluster::recorded_storage(files.file("state")).identity == identity);

  // Without dbname, the name of the user stands for it. So this text does not name its database.
  admin.run("CREATE DATABASE casty");
  const std::string unnamed = "user=casty host=" + server.host();
  REQUIRE(run(unnamed, "third node") == "1");
  administrator(database("casty")).run("DELETE FROM casty.writers");
  CHECK(run(unnamed, "third node").c_str() == Contains("has another journal"));

  const std::string parameters = "?user=casty&host=" + server.host();
  files.put(files.file("state/storage.txt"), "postgresql://db/bank\n");
  CHECK(run("postgresql://db/other" + parameters).c_str() == Contains("storage has changed"));
  CHECK(run("postgresql://db/bank" + parameters) == "3");

  files.put(files.file("state/storage.txt"), "postgresql://db/bank\n");
  recreate_bank();
  CHECK(run("postgresql://db/bank" + parameters).c_str() == Contains("delete storage.txt"));
}

// Sets a variable of libpq for a scope.
struct variable {
  // NOLINTBEGIN(concurrency-mt-unsafe): no node runs meanwhile
  variable(const char* key, const char* value) : name(key) { ::setenv(name, value, 1); }
  ~variable() { ::unsetenv(name); }
  // NOLINTEND(concurrency-mt-unsafe)
  variable(const variable&) = delete;
  variable(variable&&) = delete;
  variable& operator=(const variable&) = delete;
  variable& operator=(variable&&) = delete;

  const char* name;
};

TEST_CASE("persistence/postgres/connection_string: a name has what the environment sets") {
  using casty::postgres::is_complete_name;
  using casty::postgres::name_of_database;
  const variable port("PGPORT", "5433");
  const variable address("PGHOSTADDR", "127.0.0.2");

  CHECK(name_of_database("postgresql://db/bank") ==
        "host='db' hostaddr='127.0.0.2' port='5433' dbname='bank'");
  CHECK(name_of_database("hostaddr=127.0.0.1 port=1") == "hostaddr='127.0.0.1' port='1'");
  CHECK(is_complete_name(name_of_database("postgresql://db/bank")));
  CHECK_FALSE(is_complete_name(name_of_database("service=books host=db dbname=bank")));
  CHECK_FALSE(is_complete_name(name_of_database("host=db dbname=''")));

  const variable database("PGDATABASE", "postgresql://me:secret@db/bank");
  CHECK(name_of_database("host=db") == "postgresql://");
  CHECK(name_of_database("service=books") == "postgresql://");
}

TEST_CASE_FIXTURE(deployment, "persistence/postgres/session: it reconnects only to its journal") {
  REQUIRE(run(database("other")) == "1");
  casty::postgres::storage_opening opening;
  casty::testkit::blocking_journal journal(
      casty::postgres::open_storage(database("bank"), opening));

  recreate_bank("other");

  CHECK(journal.load("a", 0).status.detail.c_str() == Contains("has another journal"));
}

TEST_CASE("persistence/postgres/connection_string: the name of a database has no password") {
  using casty::postgres::name_of_database;
  CHECK(name_of_database("postgres://me:secret@db:5/bank?password=x&sslpassword=y") ==
        "host='db' port='5' dbname='bank'");
  CHECK(name_of_database("service=books password=x dbname='it\\'s'") ==
        "service='books' dbname='it\\'s'");
  CHECK(name_of_database("postgres://me:se@cr/et@db:5/bank") == "postgresql://");
  CHECK(name_of_database("host= password=secret") == "postgresql://");
  CHECK(name_of_database("postgres://me:5/cr@db/bank") == "postgresql://");
  CHECK(name_of_database("postgres://me@eu:5/cr@db/bank") == "postgresql://");
  CHECK(name_of_database("postgres://db:5?user=me&password=se@cret") == "postgresql://");
  CHECK(name_of_database("dbname=postgresql://me:secret@db/bank") == "postgresql://");
  CHECK(name_of_database("host=@pg dbname=bank@eu") == "host='@pg' dbname='bank@eu'");
  CHECK(name_of_database("postgres://db/bank@eu") == "host='db' dbname='bank@eu'");
  CHECK(name_of_database("postgres://me:x@%40pg/a%40b?user=me@eu") == "host='@pg' dbname='a@b'");
  CHECK_THROWS_WITH((void)name_of_database("hots=db"), Contains("connection string is not valid"));
}

TEST_CASE("persistence/postgres/connection_string: one database has one server in common") {
  using casty::postgres::may_be_same_database;
  CHECK(may_be_same_database("postgresql://db/bank", "host=spare,db port=5432 dbname=bank"));
  CHECK_FALSE(may_be_same_database("postgresql://db/bank", "postgresql://db:5433/bank"));
  CHECK_FALSE(may_be_same_database("postgresql://db/bank", "service=other dbname=bank"));
  CHECK(may_be_same_database("host=db dbname=bank", "host=db,b hostaddr=,127.0.0.2 dbname=bank"));
  CHECK_FALSE(may_be_same_database("host=a hostaddr='' dbname=x", "host=b hostaddr='' dbname=x"));
}

}  // namespace
}  // namespace storage_opening_test
