// The storage of a node on a disk that fails for a while.
#include "persistence/sqlite/node_storage.hpp"

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence/sqlite_journal.hpp"
#include "persistence/sqlite/store.hpp"
#include "support/failing_writes.hpp"
#include "support/folder.hpp"
#include "testkit/blocking_journal.hpp"

namespace node_storage_test {

using namespace std::chrono_literals;
using casty::errc;
using casty::testkit::blocking_journal;
using doctest::Contains;
using support::failing_writes;

std::vector<casty::stored_value> one_event() { return {casty::stored_value::of(std::int64_t{1})}; }

void await(const std::function<bool()>& holds) {
  while (!holds()) {
    std::this_thread::yield();
  }
}

struct storage_file {
  // Without a delay, an attempt to open the file follows each refused operation.
  [[nodiscard]] casty::journal open() const {
    return casty::sqlite::open_journal(path, {}, nullptr, {.reopen_delay = 0ms});
  }

  failing_writes writes;
  support::folder folder;
  std::string path = folder.file("events.db");
};

TEST_CASE_FIXTURE(storage_file,
                  "persistence/sqlite/node_storage: it keeps its lock, and continues by itself") {
  blocking_journal journal(open());
  REQUIRE_FALSE(journal.persist("a", 0, one_event()).failed());

  failing_writes::begin(EIO);
  CHECK(journal.persist("a", 1, one_event()).failure == errc::unavailable);
  for (int attempt = 0; attempt < 5; ++attempt) {
    await([earlier = failing_writes::count()] { return failing_writes::count() != earlier; });
    CHECK(journal.load("a", 0).status.failure == errc::unavailable);
    CHECK_THROWS_WITH((void)casty::sqlite_journal(path), Contains("database is locked"));
  }
  failing_writes::end();

  await([&] { return !journal.load("a", 0).status.failed(); });
  CHECK(journal.persist("a", 1, one_event()).detail == "");
  CHECK(journal.load("a", 0).events.size() == 2);
}

TEST_CASE_FIXTURE(storage_file,
                  "persistence/sqlite_journal: it outlasts its disk, like a storage") {
  blocking_journal journal(casty::sqlite_journal(path));
  REQUIRE_FALSE(journal.persist("a", 0, one_event()).failed());

  failing_writes::begin(EIO);
  CHECK(journal.persist("a", 1, one_event()).failure == errc::unavailable);
  failing_writes::end();

  await([&] { return !journal.load("a", 0).status.failed(); });
  CHECK(journal.persist("a", 1, one_event()).detail == "");
}

TEST_CASE_FIXTURE(storage_file, "persistence/sqlite_journal: a file behind a new link is private") {
  namespace fs = std::filesystem;
  fs::create_symlink("target.db", path);

  const casty::journal journal = casty::sqlite_journal(path);

  for (const char* const name : {"target.db", "target.db-wal"}) {
    CHECK(fs::status(folder.file(name)).permissions() ==
          (fs::perms::owner_read | fs::perms::owner_write));
  }
}

TEST_CASE("persistence/sqlite_journal: a name that SQLite would not take for a path is refused") {
  for (const char* const name : {"file:events.db", ":memory:"}) {
    CHECK_THROWS_WITH((void)casty::sqlite_journal(name), Contains("takes a plain path"));
    CHECK_FALSE(std::filesystem::exists(name));
  }
}

TEST_CASE_FIXTURE(storage_file, "persistence/sqlite/database: a reader refuses a hidden log") {
  (void)casty::sqlite_journal(path);
  std::filesystem::create_symlink("events.db-wal", path + "-wal");  // its lookup fails

  CHECK_THROWS_WITH(casty::sqlite::database(path, casty::sqlite::for_reading()),
                    Contains("events.db-wal"));
}

TEST_CASE_FIXTURE(storage_file, "persistence/sqlite/node_storage: a used-up quota is a full disk") {
  blocking_journal journal(open());
  REQUIRE_FALSE(journal.persist("a", 0, one_event()).failed());

  failing_writes::begin(EDQUOT);
  CHECK(journal.persist("a", 1, one_event()).failure == errc::full);
  CHECK(journal.load("a", 0).events.size() == 1);
  failing_writes::end();

  CHECK(journal.persist("a", 1, one_event()).detail == "");
}

TEST_CASE_FIXTURE(storage_file,
                  "persistence/sqlite/node_storage: it opens no other file than its own") {
  namespace fs = std::filesystem;
  blocking_journal journal(open());
  REQUIRE_FALSE(journal.persist("a", 0, one_event()).failed());

  fs::rename(path + "-wal", folder.file("aside"));
  CHECK(journal.persist("b", 0, one_event()).failure == errc::unavailable);
  CHECK(journal.load("a", 0).status.detail.c_str() == Contains("deleted, moved or replaced"));
  CHECK_FALSE(fs::exists(path + "-wal"));
  fs::rename(folder.file("aside"), path + "-wal");

  await([&] { return !journal.load("a", 0).status.failed(); });
  CHECK(journal.persist("a", 1, one_event()).detail == "");
}

TEST_CASE_FIXTURE(storage_file,
                  "persistence/sqlite/node_storage: the first opening waits for the disk") {
  const casty::actor_system system({.workers = 1, .log = casty::log_level::off});
  failing_writes::begin(EIO);
  const int earlier = failing_writes::count();

  std::future<casty::journal> opening = std::async(
      std::launch::async, [&] { return casty::sqlite::open_storage(path, system.log()); });
  await([earlier] { return failing_writes::count() != earlier; });
  failing_writes::end();

  CHECK(blocking_journal(opening.get()).persist("a", 0, one_event()).detail == "");
}

TEST_CASE_FIXTURE(storage_file, "persistence/sqlite/node_storage: a refusal does not wait") {
  const casty::actor_system system({.workers = 1, .log = casty::log_level::off});
  const casty::journal first = open();

  CHECK_THROWS_WITH((void)casty::sqlite::open_storage(path, system.log()),
                    Contains("database is locked"));
}

}  // namespace node_storage_test
