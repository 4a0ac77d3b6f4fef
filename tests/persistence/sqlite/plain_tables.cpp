#include "persistence/sqlite/plain_tables.hpp"

#include <cstddef>
#include <filesystem>
#include <string>

#include <doctest/doctest.h>

#include "persistence/sqlite/file_replacement.hpp"
#include "support/damaged_files.hpp"

namespace {

using casty::errc;
using casty::testkit::blocking_journal;
using namespace support;

TEST_CASE_FIXTURE(damaged_files, "persistence/sqlite/plain_tables: a changed event is corrupt") {
  CHECK(notices_changed_event());

  blocking_journal plain(journal());
  CHECK(plain.read(0, 10).status.detail.ends_with(
      "2 of 'alice' has a wrong checksum; restore a backup"));
  CHECK_FALSE(plain.persist("bob", 0, {casty::stored_value::of(1)}).failed());
  CHECK(plain.load("bob", 0).events.size() == 1);
}

TEST_CASE_FIXTURE(damaged_files, "persistence/sqlite/plain_tables: a checksum covers the key") {
  crash_after_plain_events();
  REQUIRE(!blocking_journal(journal()).save("alice", {3, casty::stored_value::of(21)}, 1).failed());
  std::string name = "alice";

  SUBCASE("the number") { execute("UPDATE snapshots SET sequence = 2"); }
  SUBCASE("the type") { execute("UPDATE types SET version = version + 1"); }
  SUBCASE("the entity") {
    execute("UPDATE entities SET name = 'alicf'");
    name = "alicf";
  }

  CHECK(blocking_journal(journal()).snapshot(name).status.failure == errc::corrupt);
}

TEST_CASE_FIXTURE(damaged_files, "persistence/sqlite/plain_tables: a backup checks each value") {
  REQUIRE(notices_changed_event());
  const std::string backup = files.file("backup");

  CHECK_THROWS_WITH_AS(casty::back_up_sqlite_journal(journal(), backup),
                       doctest::Contains("is damaged, so it has no backup"), casty::error);

  CHECK_FALSE(std::filesystem::exists(backup));
}

TEST_CASE_FIXTURE(damaged_files, "persistence/sqlite/plain_tables: a lost log must be accepted") {
  std::size_t kept_events = 0;
  SUBCASE("it is missing") { REQUIRE(notices_missing_log()); }
  SUBCASE("a bit of its second commit has changed") {
    crash_after_plain_events();
    flip(path + "-wal", std::filesystem::file_size(path + "-wal") - (4UL * (4096 + 24)) - 100);
    kept_events = 1;
  }
  CHECK(refusal().ends_with("casty journal accept-loss --file PATH"));
  CHECK(refusal().starts_with("casty: corrupt: " + path));

  CHECK(casty::sqlite::accept_loss(path));

  CHECK(blocking_journal(journal()).load("alice", 0).events.size() == kept_events);
  CHECK(std::filesystem::exists(path + "-wal.damaged") == (kept_events != 0));
  CHECK_FALSE(casty::sqlite::accept_loss(path));
}

// The statement is that of release 0.4, whose end also removes the log.
TEST_CASE_FIXTURE(damaged_files,
                  "persistence/sqlite/plain_tables: another program may continue a killed one") {
  crash_after_plain_events();

  execute("INSERT INTO events(entity, sequence, type, bytes) VALUES(1, 4, 1, x'07000000')");

  REQUIRE_FALSE(std::filesystem::exists(path + "-wal"));
  CHECK(blocking_journal(casty::sqlite_journal(path)).load("alice", 0).events.size() == 4);
}

}  // namespace
