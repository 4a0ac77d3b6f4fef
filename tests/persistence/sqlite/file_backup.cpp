#include "persistence/sqlite/file_backup.hpp"

#include <sys/stat.h>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include <doctest/doctest.h>

#include "casty/testkit/faulty_disk.hpp"
#include "support/stream_conformance.hpp"
#include "support/stream_files.hpp"

namespace {

using casty::errc;
using namespace support;

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite/file_backup: all stores get new ids") {
  const std::string copy = files.file("copy.sqlite");
  const casty::journal opened = journal(tiny_limits);
  const stream_client accounts(system, opened);
  const stream_client orders(system, opened, "orders");
  REQUIRE(accounts.describe().id == 7);
  REQUIRE(orders.describe(8).id == 8);
  random_changes random(1);
  store_model model;
  for (unsigned step = 0; step < 50 || model.history_states().size() < 2; ++step) {
    REQUIRE(!accounts.begin_write(random.write(model)).get().failed());
  }

  REQUIRE(accounts.begin_backup(copy, 9).get().detail == "");

  CHECK(files.file_count() == 3);  // with the log of the source
  struct stat found = {};
  CHECK((::stat(copy.c_str(), &found) == 0 && (found.st_mode & 0777U) == 0600));
  const casty::journal restored = casty::sqlite_journal(copy);
  check_whole_store({system, restored}, model, 9);
  check_histories({system, restored}, model, 9);
  CHECK(stream_client(system, restored, "orders").describe().id > 9);
  check_whole_store(accounts, model);
}

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite/file_backup: it appears only when complete") {
  const std::string copy = files.file("copy.sqlite");
  casty::sqlite::database source(path, nullptr);
  source.execute(
      "PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF;"
      "CREATE TABLE counter(number); INSERT INTO counter VALUES(0);"
      "CREATE TABLE filling(bytes); INSERT INTO filling VALUES(zeroblob(50000))");
  (void)casty::sqlite::file_backup(source, copy).step(1);
  CHECK(files.file_count() == 2);

  std::optional<casty::sqlite::file_backup> backup(std::in_place, source, copy);
  std::int64_t commits = 0;
  for (; !backup->step(1); ++commits) {
    source.execute("UPDATE counter SET number = number + 1");
  }
  (void)backup->open_copy();
  CHECK(!std::filesystem::exists(copy));
  backup->publish();
  backup.reset();

  CHECK(commits > 10);
  CHECK(casty::sqlite::database(copy, nullptr).number("SELECT number FROM counter") == commits);
}

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite/file_backup: it never replaces a file") {
  const std::string taken = files.file("taken");
  casty::sqlite::database source(path, nullptr);
  casty::sqlite::file_backup backup(source, taken);
  REQUIRE(backup.step(1));
  (void)backup.open_copy();

  files.put(taken, "mine");

  CHECK_THROWS_WITH_AS(backup.publish(), doctest::Contains("exists; choose"), casty::error);
  CHECK(folder::text_of(taken) == "mine");
}

TEST_CASE_FIXTURE(stream_files,
                  "persistence/sqlite/file_backup: a bad path fails only the backup") {
  const stream_client client = described();
  files.put(files.file("old-wal"), "of another database");

  CHECK(client.begin_backup(path, 9).get().failure == errc::bad_argument);
  CHECK(client.begin_backup(files.file("old"), 9).get().failure == errc::bad_argument);
  CHECK(client.begin_backup("", 9).get().failure == errc::bad_argument);
  CHECK(client.begin_backup(files.file("copy"), 0).get().failure == errc::bad_argument);
  CHECK(client.begin_backup(files.file("no/folder"), 9).get().failure == errc::unavailable);

  CHECK(!client.write(events_after(0, 0)).failed());
  CHECK(files.file_count() == 3);
}

TEST_CASE_FIXTURE(stream_files,
                  "persistence/sqlite/file_backup: writes continue, and closing waits for it") {
  const std::string copy = files.file("copy.sqlite");
  std::optional<stream_client> client = described(tiny_limits);
  REQUIRE(!client->write(events_after(0, 0, 100, 1000)).failed());

  auto backup = client->begin_backup(copy, 9);
  for (std::uint64_t index = 100; index < 110; ++index) {
    REQUIRE(!client->write(events_after(0, index)).failed());
  }
  client.reset();

  CHECK(std::filesystem::exists(copy));
  CHECK(backup.get().detail == "");
  const stream_client restored(system, casty::sqlite_journal(copy));
  const std::uint64_t end = restored.describe().copies.at(0).end;
  CHECK(end >= 100);
  CHECK(restored.load(0, "alice").events.size() == end);
}

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite/file_backup: a broken journal has no backup") {
  casty::testkit::faulty_disk disk(1);
  const stream_client client(system, disk.open());
  REQUIRE(client.describe().id == 7);
  disk.fail_sync_at(1);
  REQUIRE(client.write(events_after(0, 0)).failed());

  CHECK(client.begin_backup(path, 9).get().failure == errc::unavailable);
  CHECK(files.file_count() == 0);
}

}  // namespace
