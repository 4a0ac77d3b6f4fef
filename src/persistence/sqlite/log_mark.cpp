#include "persistence/sqlite/log_mark.hpp"

#include <array>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include <sqlite3.h>

namespace casty::sqlite {

namespace {

// See https://www.sqlite.org/fileformat2.html#the_database_header.
constexpr sqlite3_int64 write_version_offset = 18;
constexpr sqlite3_int64 user_version_offset = 60;
constexpr std::array<unsigned char, 4> minus_one = {0xFF, 0xFF, 0xFF, 0xFF};

// Null unless the database is a file of this machine.
sqlite3_file* main_file_of(const database& file) noexcept {
  sqlite3_file* opened = nullptr;
  ::sqlite3_file_control(file.handle(), "main", SQLITE_FCNTL_FILE_POINTER,
                         static_cast<void*>(&opened));
  return opened == nullptr || opened->pMethods == nullptr || file.real_path().empty() ? nullptr
                                                                                      : opened;
}

}  // namespace

// The statement writes the first page, although the value stays the same.
void log_mark::before_commit() {
  has_first_page_ = marked_at_ != file_.checkpoints() &&
                    ::sqlite3_txn_state(file_.handle(), "main") == SQLITE_TXN_WRITE &&
                    main_file_of(file_) != nullptr;
  if (has_first_page_) {
    file_.execute("PRAGMA user_version = 1");
  }
}

// The mark needs no sync. If it is missing, only the loss of this log would go unnoticed.
void log_mark::after_commit() noexcept {
  sqlite3_file* const opened =
      std::exchange(has_first_page_, false) ? main_file_of(file_) : nullptr;
  if (opened != nullptr) {
    (void)opened->pMethods->xWrite(opened, minus_one.data(), minus_one.size(), user_version_offset);
    marked_at_ = file_.checkpoints();
  }
}

bool log_mark::is_in(const database& file) noexcept {
  sqlite3_file* const opened = main_file_of(file);
  std::array<unsigned char, 4> found = {};
  return opened != nullptr &&
         opened->pMethods->xRead(opened, found.data(), found.size(), user_version_offset) ==
             SQLITE_OK &&
         found == minus_one;
}

// SQLite stores the version 2 durably before it creates a log, but reads a log with any version.
bool log_mark::has_foreign_log(const database& file) {
  sqlite3_file* const opened = main_file_of(file);
  unsigned char version = 0;
  if (opened == nullptr ||
      opened->pMethods->xRead(opened, &version, 1, write_version_offset) != SQLITE_OK ||
      version != 1) {
    return false;
  }
  const std::string log = file.real_path() + "-wal";
  std::error_code failed;
  const std::uintmax_t bytes = std::filesystem::file_size(log, failed);
  if (failed && !os::proves_absence(failed.value())) {
    throw disk_failure(errc::unavailable, log + ": " + failed.message(), false);
  }
  return !failed && bytes != 0;
}

bool log_mark::is_log_lost(database& file) { return file.number("PRAGMA user_version") == -1; }

}  // namespace casty::sqlite
