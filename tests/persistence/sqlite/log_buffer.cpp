#include "persistence/sqlite/log_buffer.hpp"

#include <cstdint>
#include <filesystem>
#include <string>

#include <doctest/doctest.h>
#include <sqlite3.h>

#include "support/folder.hpp"

namespace {

/// A file with a table `rows`, whose log counts the writes that pass the buffer.
struct buffered_file : sqlite3_io_methods {
  buffered_file() : sqlite3_io_methods() {
    file.execute("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; CREATE TABLE rows(bytes)");
    sqlite3_file* log = nullptr;
    ::sqlite3_file_control(file.handle(), "main", SQLITE_FCNTL_JOURNAL_POINTER,
                           static_cast<void*>(&log));
    static_cast<sqlite3_io_methods&>(*this) = *(original = log->pMethods);
    xWrite = [](sqlite3_file* to, const void* from, int count, sqlite3_int64 at) {
      ++writes;
      return is_full ? SQLITE_FULL : original->xWrite(to, from, count, at);
    };
    log->pMethods = this;
    buffer.attach(file);
    writes = 0;
    is_full = false;
  }

  void insert_pages(int count) {
    for (int each = 0; each < count; ++each) {
      file.execute("INSERT INTO rows VALUES(randomblob(4000))");
    }
  }
  void commit() {
    casty::sqlite::statement committing = file.prepare("COMMIT");
    buffer.commit(committing);
  }
  /// The size of the rows that a process would find if this one were killed now.
  [[nodiscard]] std::int64_t bytes_after_kill() const {
    const support::folder copies;
    for (const std::string name : {"a.db", "a.db-wal"}) {
      std::filesystem::copy(files.file(name), copies.file(name));
    }
    casty::sqlite::database copy(copies.file("a.db"), nullptr);
    copy.run_check("integrity_check");
    return copy.number("SELECT sum(length(bytes)) FROM rows");
  }

  static inline const sqlite3_io_methods* original = nullptr;
  static inline int writes = 0;
  static inline bool is_full = false;
  support::folder files;
  casty::sqlite::log_buffer buffer;
  casty::sqlite::database file{files.file("a.db"), nullptr};
};

TEST_CASE("persistence/sqlite/log_buffer: a commit of 20 pages is one write") {
  buffered_file t;

  t.file.execute("BEGIN");
  t.insert_pages(20);
  t.commit();

  CHECK(buffered_file::writes == 1);
  CHECK(t.bytes_after_kill() == 80'000);
}

TEST_CASE("persistence/sqlite/log_buffer: pages that leave the cache early are read and changed") {
  buffered_file t;
  t.file.execute("PRAGMA cache_size = 5; PRAGMA cache_spill = 5");

  for (const bool commits : {false, true}) {
    t.file.execute("BEGIN");
    t.insert_pages(100);
    t.file.execute("UPDATE rows SET bytes = substr(bytes, 1, 3000)");
    commits ? t.commit() : t.file.execute("ROLLBACK");
  }

  CHECK(t.bytes_after_kill() == 300'000);
}

TEST_CASE("persistence/sqlite/log_buffer: a full disk fails the commit, and not a later one") {
  buffered_file t;

  t.file.execute("BEGIN");
  t.insert_pages(1);
  buffered_file::is_full = true;
  CHECK_THROWS_WITH(t.commit(), doctest::Contains("full"));
  CHECK(t.file.number("SELECT count(*) FROM rows") == 0);
  buffered_file::is_full = false;
  t.file.execute("BEGIN");
  t.insert_pages(2);
  t.commit();

  CHECK(t.bytes_after_kill() == 8000);
}

TEST_CASE("persistence/sqlite/log_buffer: pages before the commit are written at once") {
  buffered_file t;
  t.file.execute("PRAGMA cache_size = 5; PRAGMA cache_spill = 5; BEGIN");

  t.insert_pages(20);

  CHECK(buffered_file::writes >= 20);
}

}  // namespace
