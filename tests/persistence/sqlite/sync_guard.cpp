// A journal is opened again after a failed sync, while the cache still shows the dropped pages.
#include "persistence/sqlite/sync_guard.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <sqlite3.h>

#include "casty/testkit/faulty_disk.hpp"
#include "testkit/blocking_journal.hpp"

namespace sync_guard_test {

using casty::testkit::blocking_journal;
using casty::testkit::faulty_disk;

// Large events reach a checkpoint within a few commits.
constexpr std::size_t large_bytes = 900'000;
constexpr std::uint64_t events_of_a_session = 6;

std::vector<casty::stored_value> event_of(std::size_t bytes) {
  return {casty::stored_value::of(std::string(bytes, 'x'))};
}

// Returns the last event that the journal has shown or acknowledged, or else `known`.
std::uint64_t run_session(faulty_disk& disk, std::uint64_t known, std::uint64_t appends,
                          std::size_t bytes) try {
  blocking_journal journal(disk.open());
  const casty::event_page page = journal.load("a", 0, 1);
  if (page.status.failed()) {
    return known;
  }
  CHECK(page.last >= known);
  std::uint64_t last = page.last;
  while (last < page.last + appends && !journal.persist("a", last, event_of(bytes)).failed()) {
    ++last;
  }
  return last;
} catch (const casty::error& failed) {
  CHECK(failed.code() == casty::errc::unavailable);
  return known;
}

void check_after_power_loss(faulty_disk& disk, std::uint64_t known) {
  disk.repair();
  blocking_journal journal(disk.open());
  for (std::uint64_t previous = 0; previous < known; ++previous) {
    const casty::event_page page = journal.load("a", previous, 1);
    REQUIRE(page.status.detail == "");
    REQUIRE(page.events.size() == 1);
  }
}

TEST_CASE("persistence/sqlite/sync_guard: whichever sync fails, the next session loses nothing") {
  faulty_disk undisturbed(1);
  REQUIRE(run_session(undisturbed, 0, events_of_a_session, large_bytes) == events_of_a_session);

  for (std::uint64_t at = 1; at <= undisturbed.syncs(); ++at) {
    CAPTURE(at);
    faulty_disk disk(at);
    disk.fail_sync_at(at);
    const std::uint64_t first = run_session(disk, 0, events_of_a_session, large_bytes);

    const std::uint64_t second = run_session(disk, first, 2, 10);

    CHECK(second >= first + 2);
    check_after_power_loss(disk, second);
  }
}

// Without the guard, the session shows a commit that is not on the disk, and its checkpoint copies
// a part of that commit to the file.
TEST_CASE("persistence/sqlite/sync_guard: the power may fail at any step of the next session") {
  constexpr std::size_t bytes = 10'000;
  constexpr std::uint64_t steps_max = 60;
  faulty_disk undisturbed(1);
  REQUIRE(run_session(undisturbed, 0, 3, bytes) == 3);

  for (std::uint64_t failed_sync = 1; failed_sync <= undisturbed.syncs(); ++failed_sync) {
    for (std::uint64_t step = 1; step <= steps_max; step += 2) {
      CAPTURE(failed_sync);
      CAPTURE(step);
      faulty_disk disk(step);
      disk.fail_sync_at(failed_sync);
      const std::uint64_t first = run_session(disk, 0, 3, bytes);

      disk.lose_power_at(step);
      const std::uint64_t second = run_session(disk, first, 1, bytes);

      check_after_power_loss(disk, second);
    }
  }
}

TEST_CASE("persistence/sqlite/sync_guard: a log in doubt stays readable on a full disk") {
  faulty_disk disk(1);
  {
    blocking_journal journal(disk.open());
    REQUIRE_FALSE(journal.persist("a", 0, event_of(10)).failed());
    disk.fail_sync_at(1);
    REQUIRE(journal.persist("a", 1, event_of(10)).failed());
  }
  disk.fill_up_at(1);
  const std::uint64_t syncs = disk.syncs();

  {
    blocking_journal journal(disk.open());
    CHECK(journal.load("a", 0, 1).events.size() == 1);
    CHECK(journal.persist("b", 0, event_of(10)).failure == casty::errc::full);
  }

  CHECK(disk.syncs() == syncs);  // a sync would let a checkpoint begin
  check_after_power_loss(disk, 1);
}

// A write-ahead log below the guard, whose calls give the results that a test chooses.
struct scripted_log : sqlite3_vfs {
  struct open_file : sqlite3_file {
    scripted_log* log;
  };

  scripted_log() : sqlite3_vfs{} {
    iVersion = 1;
    szOsFile = sizeof(open_file);
    pAppData = this;
    xOpen = [](sqlite3_vfs* vfs, const char* /*path*/, sqlite3_file* file, int flags, int* opened) {
      auto* const log = static_cast<scripted_log*>(vfs);
      *static_cast<open_file*>(file) = {{&log->methods}, log};
      *opened = flags;
      return SQLITE_OK;
    };
    methods.xFileSize = [](sqlite3_file* file, sqlite3_int64* size) {
      *size = std::ssize(of(file).content);
      return SQLITE_OK;
    };
    methods.xRead = [](sqlite3_file* file, void* to, int count, sqlite3_int64 offset) {
      of(file).content.copy(static_cast<char*>(to), count, offset);
      return SQLITE_OK;
    };
    methods.xWrite = [](sqlite3_file* file, const void*, int, sqlite3_int64) {
      return of(file).result_of_write;
    };
    methods.xTruncate = [](sqlite3_file*, sqlite3_int64) { return SQLITE_OK; };
    methods.xSync = [](sqlite3_file* file, int) { return of(file).result_of_sync; };
  }

  static scripted_log& of(sqlite3_file* file) { return *static_cast<open_file*>(file)->log; }

  sqlite3_io_methods methods = {};
  std::string content = "a commit";
  int result_of_write = SQLITE_OK;
  int result_of_sync = SQLITE_OK;
};

struct guarded_log {
  void open() {
    sqlite3_vfs* const vfs = sqlite3_vfs_find(guard.name());
    memory.resize((vfs->szOsFile / sizeof(std::uint64_t)) + 1);
    file = reinterpret_cast<sqlite3_file*>(memory.data());
    int flags = SQLITE_OPEN_WAL | SQLITE_OPEN_READWRITE;
    REQUIRE(vfs->xOpen(vfs, "log", file, flags, &flags) == SQLITE_OK);
  }
  [[nodiscard]] int write() const { return file->pMethods->xWrite(file, "x", 1, 0); }
  [[nodiscard]] int truncate() const { return file->pMethods->xTruncate(file, 0); }
  [[nodiscard]] int sync() const { return file->pMethods->xSync(file, SQLITE_SYNC_FULL); }

  scripted_log below;
  casty::sqlite::sync_guard guard{below, "scripted log"};
  std::vector<std::uint64_t> memory;
  sqlite3_file* file = nullptr;
};

TEST_CASE_FIXTURE(guarded_log, "persistence/sqlite/sync_guard: a failed sync is final for a file") {
  open();
  REQUIRE(write() == SQLITE_OK);
  below.result_of_sync = SQLITE_IOERR_FSYNC;
  REQUIRE(sync() == SQLITE_IOERR_FSYNC);

  below.result_of_sync = SQLITE_OK;

  CHECK(write() == SQLITE_IOERR_FSYNC);
  CHECK(truncate() == SQLITE_IOERR_FSYNC);
  CHECK(sync() == SQLITE_IOERR_FSYNC);
}

TEST_CASE_FIXTURE(guarded_log, "persistence/sqlite/sync_guard: a log in doubt must not change") {
  below.result_of_write = SQLITE_FULL;
  open();
  REQUIRE(write() == SQLITE_FULL);
  below.result_of_write = SQLITE_OK;

  SUBCASE("the kernel has kept its pages") { CHECK(write() == SQLITE_OK); }
  SUBCASE("the kernel has evicted pages that SQLite has read") {
    below.content = "a co";
    CHECK(write() == SQLITE_IOERR_FSYNC);
    below.content = "a commit";
    CHECK(sync() == SQLITE_IOERR_FSYNC);
  }
}

}  // namespace sync_guard_test
