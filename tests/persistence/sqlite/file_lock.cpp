#include "persistence/sqlite/file_lock.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include <doctest/doctest.h>
#include <sqlite3.h>

#include "casty/persistence/sqlite_journal.hpp"
#include "persistence/sqlite/database.hpp"
#include "support/folder.hpp"

namespace {

bool journal_is_refused(const std::string& path, const std::string& holder = "another") {
  try {
    (void)casty::sqlite_journal(path);
  } catch (const casty::error& failed) {
    return std::string(failed.what()).find(": " + holder + " process has it open") !=
           std::string::npos;
  }
  return false;
}

// A connection with SQLite's own locks, as the sqlite3 shell and earlier releases have.
struct plain_connection {
  plain_connection(const std::string& path, const char* sql) {
    sqlite3* opened = nullptr;
    ::sqlite3_open(path.c_str(), &opened);
    handle.reset(opened);
    code = ::sqlite3_exec(opened, sql, nullptr, nullptr, nullptr);
  }

  std::unique_ptr<sqlite3, int (*)(sqlite3*)> handle{nullptr, ::sqlite3_close};
  int code = SQLITE_OK;
};

constexpr const char* shell_query = "SELECT * FROM events";
constexpr const char* earlier_release = "PRAGMA locking_mode = EXCLUSIVE; BEGIN IMMEDIATE; COMMIT";

// A child process. It runs `work`, and keeps the result until it is killed.
class other_process {
 public:
  template <class Work>
  explicit other_process(const Work& work) : id_(::fork()) {
    REQUIRE(id_ >= 0);
    if (id_ == 0) {
      try {
        [[maybe_unused]] const auto kept = work();
        (void)::raise(SIGSTOP);
      } catch (...) {
        std::_Exit(1);
      }
      std::_Exit(0);
    }
    int status = 0;
    REQUIRE(::waitpid(id_, &status, WUNTRACED) == id_);
    REQUIRE(WIFSTOPPED(status));
  }
  other_process(const other_process&) = delete;
  other_process& operator=(const other_process&) = delete;
  ~other_process() {
    ::kill(id_, SIGKILL);
    ::waitpid(id_, nullptr, 0);
  }

 private:
  pid_t id_;
};

template <class Check>
bool holds_in_other_process(const Check& check) {
  const pid_t child = ::fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    std::_Exit(check() ? 0 : 1);
  }
  int status = 0;
  return ::waitpid(child, &status, 0) == child && status == 0;
}

struct journal_file {
  journal_file() { (void)casty::sqlite_journal(path); }

  support::folder folder;
  std::string path = folder.file("journal.sqlite");
};

TEST_CASE_FIXTURE(journal_file,
                  "persistence/sqlite/file_lock: it stays when another descriptor is closed") {
  // The journals and the agreed log use this class. It has no thread, so a `fork` is safe.
  const casty::sqlite::database held(path, nullptr);

  SUBCASE("a copy") { std::filesystem::copy_file(path, folder.file("copy")); }
  SUBCASE("a second journal") { CHECK(journal_is_refused(path, "this")); }
  SUBCASE("a connection") { CHECK(plain_connection(path, shell_query).code == SQLITE_BUSY); }

  CHECK(holds_in_other_process([&] { return journal_is_refused(path); }));
  for (const char* sql : {shell_query, earlier_release}) {
    CHECK(holds_in_other_process([&] { return plain_connection(path, sql).code == SQLITE_BUSY; }));
  }
}

TEST_CASE_FIXTURE(journal_file,
                  "persistence/sqlite/file_lock: a process that copies its journal keeps it") {
  std::optional<other_process> holder(std::in_place, [&] {
    casty::journal journal = casty::sqlite_journal(path);
    std::filesystem::copy_file(path, folder.file("copy"));
    return journal;
  });

  CHECK(journal_is_refused(path));
  holder.reset();
  CHECK_NOTHROW((void)casty::sqlite_journal(path));
}

TEST_CASE_FIXTURE(journal_file, "persistence/sqlite/file_lock: SQLite's locks keep a journal out") {
  for (const char* sql : {shell_query, earlier_release}) {
    INFO(sql);
    const other_process holder([&] { return plain_connection(path, sql); });

    CHECK(journal_is_refused(path));
  }
}

TEST_CASE_FIXTURE(journal_file, "persistence/sqlite/file_lock: a child cannot extend or end it") {
  std::optional<casty::sqlite::file_lock> lock(std::in_place, path.c_str(), path);
  const other_process idle([] { return 0; });
  const other_process closing([&] {
    lock.reset();
    return 0;
  });

  CHECK(journal_is_refused(path, "this"));
  lock.reset();
  CHECK_NOTHROW((void)casty::sqlite_journal(path));
}

TEST_CASE_FIXTURE(journal_file, "persistence/sqlite/file_lock: it avoids a closed stderr") {
  CHECK(holds_in_other_process([&] {
    ::close(STDERR_FILENO);
    const casty::sqlite::file_lock lock(path.c_str(), path);
    return ::write(STDERR_FILENO, "x", 1) < 0;
  }));
}

}  // namespace
