#include "persistence/sqlite/read_errors.hpp"

#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <string>

#include <doctest/doctest.h>
#include <sqlite3.h>

#include "support/damaged_files.hpp"

namespace {

using casty::errc;
using namespace support;

std::atomic<bool> reads_fail = false;

// The first page stays readable, as in the kernel's cache.
ssize_t failing_read(int descriptor, void* to, std::size_t count, off_t offset) {
  if (reads_fail && offset >= 4096) {
    errno = EIO;
    return -1;
  }
  return ::pread(descriptor, to, count, offset);
}

struct unreadable_file : damaged_files {
  unreadable_file() {
    REQUIRE(!described().write(events_after(0, 0)).failed());
    replace_reads(reinterpret_cast<sqlite3_syscall_ptr>(&failing_read));
  }
  unreadable_file(const unreadable_file&) = delete;
  unreadable_file& operator=(const unreadable_file&) = delete;
  ~unreadable_file() {
    reads_fail = false;
    replace_reads(nullptr);
  }

  static void replace_reads(sqlite3_syscall_ptr read) {
    sqlite3_vfs* const vfs = ::sqlite3_vfs_find("unix-none");
    for (const char* const name : {"pread", "pread64"}) {
      vfs->xSetSystemCall(vfs, name, read);
    }
  }
};

TEST_CASE_FIXTURE(unreadable_file, "persistence/sqlite/read_errors: a failed read is no damage") {
  reads_fail = true;
  CHECK(refusal() == "casty: unavailable: " + path + ": disk I/O error");

  reads_fail = false;
  CHECK(described().load(0, "alice").events.size() == 1);
  CHECK_FALSE(std::filesystem::exists(path + ".damaged-1"));
}

TEST_CASE_FIXTURE(unreadable_file,
                  "persistence/sqlite/read_errors: a page that stays bad is damage") {
  casty::sqlite::database file(path, nullptr);
  const auto failure_of_read = [&] {
    try {
      (void)file.number("SELECT count(*) FROM stream_catalog");
    } catch (const casty::error& failed) {
      return failed.code();
    }
    return errc{};
  };
  std::chrono::seconds distance = casty::sqlite::read_failure_distance;
  errc third = errc::unavailable;
  SUBCASE("the failures follow each other at once") {}
  SUBCASE("they are far enough apart") {
    distance = casty::sqlite::read_failure_distance.exchange({});
    third = errc::corrupt;
  }
  reads_fail = true;

  CHECK(failure_of_read() == errc::unavailable);
  CHECK(failure_of_read() == errc::unavailable);
  CHECK(failure_of_read() == third);
  casty::sqlite::read_failure_distance = distance;
}

}  // namespace
