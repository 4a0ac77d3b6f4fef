#include "persistence/sqlite/database.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include <sqlite3.h>

#include "core/hex_text.hpp"
#include "os/files.hpp"
#include "persistence/sqlite/read_errors.hpp"
#include "persistence/sqlite/sync_guard.hpp"
#include "persistence/write_ahead_log.hpp"

namespace casty::sqlite {

namespace {

[[nodiscard]] errc meaning_of(int code) noexcept {
  switch (code & 0xFF) {
    case SQLITE_FULL:
      return errc::full;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
      return errc::corrupt;
    default:
      return errc::unavailable;
  }
}

[[nodiscard]] const char* hint_for(int code) noexcept {
  switch (code & 0xFF) {
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
      return ": this or another process has it open";
    case SQLITE_NOTADB:
      return ": it is not a journal of casty";
    default:
      return "";
  }
}

[[nodiscard]] bool is_error_of_disk(int code, int error_number, bool was_open) noexcept {
  switch (code & 0xFF) {
    case SQLITE_FULL:
    case SQLITE_IOERR:
      return true;
    case SQLITE_CANTOPEN:
      return error_number != 0 && !os::proves_absence(error_number) &&
             (was_open || !is_mistake_in_path(error_number));
    default:
      return false;
  }
}

}  // namespace

bool is_mistake_in_path(int error_number) noexcept {
  constexpr std::array mistakes{EACCES, EPERM, EROFS, EISDIR, ELOOP, ENAMETOOLONG, ENOTSUP};
  return std::ranges::count(mistakes, error_number) != 0;
}

void database::closer::operator()(sqlite3* open) const noexcept { ::sqlite3_close_v2(open); }

void statement::finalizer::operator()(sqlite3_stmt* prepared) const noexcept {
  ::sqlite3_finalize(prepared);
}

database::database(std::string path, const char* vfs)
    : path_(std::move(path)), is_on_this_machine_(vfs == nullptr) {
  open_for_writing(vfs);
}

void database::reopen() {
  open_.reset();
  lock_.reset();
  files_.clear();
  reconnect();
}

void database::reconnect() {
  check_files();
  if (open_ != nullptr) {
    keep_log_at_close();
  }
  open_.reset();
  log_pages_ = 0;
  damage_.clear();
  open_for_writing(nullptr);
}

void database::open_for_writing(const char* vfs) {
  if (vfs == nullptr) {
    // SQLite gives these names another meaning. Its build decides whether it reads URIs.
    if (path_.starts_with("file:") || path_ == ":memory:") {
      throw failure(errc::bad_argument,
                    path_ + R"(: a journal takes a plain path; remove "file:" and its parameters, )"
                            "or use in_memory_journal",
                    true);
    }
    // SQLite creates files that everybody may read. It gives the log the mode of the database.
    (void)os::create_private_target(path_.c_str());  // SQLite reports what is wrong
  }
  const os::file_identity opened = os::identity_of(path_.c_str());
  sqlite3* open = nullptr;
  const int code = ::sqlite3_open_v2(
      path_.c_str(), &open,
      SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE,
      vfs == nullptr ? guarded_vfs() : vfs);  // without SQLite's locks
  open_.reset(open);
  if (code != SQLITE_OK) {
    fail(code);
  }
  // SQLite opens such a file for reading only, and reports this at the first write.
  if (::sqlite3_db_readonly(open, "main") == 1) {
    throw failure(errc::unavailable, path_ + ": the file cannot be written", true);
  }
  if (vfs == nullptr) {
    lock_file(opened);
  }
  // On macOS, only a sync with SQLITE_SYNC_FULL flushes the drive. Elsewhere the flag has no
  // effect.
  execute("PRAGMA fullfsync = ON");
}

// With `immutable`, SQLite creates no log, so the folder may be read-only. It would also ignore the
// log that a killed program has left.
database::database(std::string path, for_reading /*mode*/)
    : path_(std::move(path)), is_on_this_machine_(true) {
  std::error_code failed;
  const std::string file = std::filesystem::canonical(path_, failed);
  if (failed || !std::filesystem::is_regular_file(file, failed)) {
    throw failure(errc::bad_argument,
                  path_ + ": " + (failed ? failed.message() : "it is not a file"), true);
  }
  lock_.emplace(file.c_str(), path_, true);
  std::string uri = "file:" + detail::percent_encoded(file, [](char each) {
                      return each != '%' && each != '?' && each != '#';
                    });
  uri += file_at((file + "-wal").c_str()).inode == 0 ? "?immutable=1" : "";
  sqlite3* open = nullptr;
  const int code = ::sqlite3_open_v2(
      uri.c_str(), &open,
      SQLITE_OPEN_READONLY | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE,
      read_checking_vfs());
  open_.reset(open);
  if (code != SQLITE_OK) {
    fail(code);
  }
  keep_log_at_close();
  execute("PRAGMA locking_mode = EXCLUSIVE; PRAGMA cell_size_check = ON");
}

// SQLite has not used the content of the file yet.
void database::lock_file(const os::file_identity& opened) {
  // The name is empty for a temporary database.
  if (const char* const file = ::sqlite3_db_filename(open_.get(), "main");
      *file != '\0' && !lock_) {
    lock_.emplace(file, path_);
  }
  // Otherwise the connection and the lock might have different files.
  if (const placed_file found = file_at(path_.c_str());
      opened.inode != 0 && (opened.inode != found.inode || opened.device != found.device)) {
    throw failure(errc::unavailable,
                  path_ + ": it was moved or replaced while it was being opened; try again", false);
  }
  // Without locks, SQLite supports a write-ahead log only in this mode.
  execute("PRAGMA locking_mode = EXCLUSIVE");
}

void database::fail(int code) const {
  const std::string problem =
      std::string(open_ == nullptr ? ::sqlite3_errstr(code) : ::sqlite3_errmsg(open_.get())) +
      hint_for(code);
  if (meaning_of(code) == errc::corrupt) {
    fail_damaged(problem);
  }
  const int error_number = open_ == nullptr ? 0 : ::sqlite3_system_errno(open_.get());
  if (!is_error_of_disk(code, error_number, lock_.has_value())) {
    const bool has_cause = (code & 0xFF) == SQLITE_CANTOPEN && error_number != 0;
    throw failure(meaning_of(code),
                  path_ + ": " + problem +
                      (has_cause ? ": " + std::generic_category().message(error_number) : ""),
                  false);
  }
  if ((code & 0xFF) == SQLITE_CANTOPEN) {
    throw disk_failure(
        error_number == ENOSPC || error_number == EDQUOT ? errc::full : errc::unavailable,
        path_ + ": " + problem + ": " + std::generic_category().message(error_number), false);
  }
  if (code == SQLITE_IOERR_FSYNC || code == SQLITE_IOERR_DIR_FSYNC) {
    fail_sync(problem + " in a sync");
  }
  const bool is_failed_write = code == SQLITE_IOERR_WRITE || code == SQLITE_IOERR_TRUNCATE;
  throw disk_failure(meaning_of(code), path_ + ": " + problem, reconnects_ && is_failed_write);
}

void database::fail_sync(const std::string& problem) const {
  const char* const remedy =
      reconnects_ ? "" : "; check the disk, and then open the file again, or restart the program";
  throw disk_failure(errc::unavailable, path_ + ": " + problem + remedy, true);
}

void database::fail_damaged(const std::string& problem) const {
  damage_ = problem;
  throw failure(errc::corrupt, path_ + ": " + problem, false);
}

std::string database::real_path() const {
  return is_on_this_machine_ ? ::sqlite3_db_filename(open_.get(), "main") : "";
}

statement database::prepare(std::string_view sql) {
  sqlite3_stmt* prepared = nullptr;
  const int code = ::sqlite3_prepare_v3(open_.get(), sql.data(), static_cast<int>(sql.size()),
                                        SQLITE_PREPARE_PERSISTENT, &prepared, nullptr);
  if (code == SQLITE_ERROR) {
    fail_damaged(::sqlite3_errmsg(open_.get()));
  }
  if (code != SQLITE_OK) {
    fail(code);
  }
  return statement(*this, prepared);
}

void database::execute(const char* sql) {
  os::assert_may_wait_for_files();
  if (const int code = ::sqlite3_exec(open_.get(), sql, nullptr, nullptr, nullptr);
      code != SQLITE_OK) {
    fail(code);
  }
}

std::int64_t database::number(std::string_view sql) {
  statement query = prepare(sql);
  execution row = query.bind();
  return row.step() ? row.number(0) : 0;
}

std::string database::text(std::string_view sql) {
  statement query = prepare(sql);
  execution row = query.bind();
  return row.step() ? std::string(row.text(0)) : std::string();
}

std::int64_t database::last_row() const noexcept {
  return ::sqlite3_last_insert_rowid(open_.get());
}

std::int64_t database::changed_rows() const noexcept { return ::sqlite3_changes64(open_.get()); }

unsigned database::page_reads() const noexcept {
  int count = 0;
  int highest = 0;
  ::sqlite3_db_status(open_.get(), SQLITE_DBSTATUS_CACHE_MISS, &count, &highest, 0);
  return static_cast<unsigned>(count);
}

bool database::in_transaction() const noexcept {
  return open_ != nullptr && ::sqlite3_get_autocommit(open_.get()) == 0;
}

bool database::has_table(std::string_view name) {
  return prepare("SELECT 1 FROM sqlite_schema WHERE name = ?").bind(name).step();
}

void database::run_check(std::string_view pragma) {
  const std::uint64_t earlier_failures = failed_reads();
  const std::string found = text("PRAGMA " + std::string(pragma) + "(1)");
  if (failed_reads() != earlier_failures) {
    throw disk_failure(errc::unavailable, path_ + ": disk I/O error", false);
  }
  if (found != "ok") {
    fail_damaged(found);
  }
}

// SQLite's own checkpoints, at the end of a commit, do not report errors.
void database::take_checkpoints() {
  ::sqlite3_wal_hook(
      open_.get(),
      [](void* handle, sqlite3*, const char*, int pages) {
        static_cast<database*>(handle)->log_pages_ = pages;
        return SQLITE_OK;
      },
      this);
}

bool database::checkpoint() {
  ++checkpoints_;
  int in_log = 0;
  int written = 0;
  const int code = ::sqlite3_wal_checkpoint_v2(open_.get(), "main", SQLITE_CHECKPOINT_PASSIVE,
                                               &in_log, &written);
  if (code != SQLITE_OK) {
    fail(code);
  }
  if (in_log != written) {
    return false;
  }
  log_pages_ = 0;
  return true;
}

void database::empty_log() {
  ++checkpoints_;
  const int code = ::sqlite3_wal_checkpoint_v2(open_.get(), "main", SQLITE_CHECKPOINT_TRUNCATE,
                                               nullptr, nullptr);
  if (code != SQLITE_OK) {
    fail(code);
  }
  log_pages_ = 0;
}

void database::sync_log() {
  sqlite3_file* log = nullptr;
  ::sqlite3_file_control(open_.get(), "main", SQLITE_FCNTL_JOURNAL_POINTER,
                         static_cast<void*>(&log));
  if (log != nullptr && log->pMethods != nullptr &&
      log->pMethods->xSync(log, SQLITE_SYNC_FULL) != SQLITE_OK) {
    fail_sync("its write-ahead log cannot be synced");
  }
}

bool database::is_log_damaged() const {
  return is_on_this_machine_ &&
         detail::is_write_ahead_log_damaged(::sqlite3_db_filename(open_.get(), "main"));
}

void database::keep_log_at_close() noexcept {
  ::sqlite3_db_config(open_.get(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, static_cast<int*>(nullptr));
}

void database::report_to(detail::thread_progress& progress) noexcept {
  constexpr int instructions = 1000;
  ::sqlite3_progress_handler(
      open_.get(), instructions,
      [](void* handle) {
        static_cast<detail::thread_progress*>(handle)->begin_step();
        return 0;
      },
      &progress);
}

database::placed_file database::file_at(const char* path) {
  const os::file_identity found = os::identity_of(path);
  if (found.error_number != 0 && !os::proves_absence(found.error_number)) {
    throw disk_failure(errc::unavailable,
                       path + (": " + std::generic_category().message(found.error_number)), true);
  }
  return {path, found.device, found.inode};
}

void database::remember_files() {
  const char* const file = ::sqlite3_db_filename(open_.get(), "main");
  files_ = {file_at(file), file_at(::sqlite3_filename_wal(file))};
}

// `SQLITE_FCNTL_HAS_MOVED` does not check the write-ahead log, which contains the newest commits.
void database::check_files() const {
  for (const placed_file& each : files_) {
    if (each.inode == 0 || each != file_at(each.path.c_str())) {
      throw moved_file(
          errc::unavailable,
          each.path + ": it was deleted, moved or replaced while it was open; put it back", true);
    }
  }
}

void statement::check(int code) const {
  if (code != SQLITE_OK) {
    database_->fail(code);
  }
}

void statement::reset() noexcept { ::sqlite3_reset(prepared_.get()); }

void statement::bind_one(int position, std::int64_t value) {
  check(::sqlite3_bind_int64(prepared_.get(), position, value));
}

void statement::bind_one(int position, std::string_view value) {
  // A null pointer would bind NULL, not an empty value.
  check(::sqlite3_bind_text64(prepared_.get(), position,
                              value.data() == nullptr ? "" : value.data(), value.size(),
                              SQLITE_STATIC, SQLITE_UTF8));
}

void statement::bind_one(int position, byte_view value) {
  check(::sqlite3_bind_blob64(prepared_.get(), position,
                              value.data() == nullptr ? "" : static_cast<const void*>(value.data()),
                              value.size(), SQLITE_STATIC));
}

bool execution::step() {
  os::assert_may_wait_for_files();
  const int code = ::sqlite3_step(prepared());
  if (code != SQLITE_ROW && code != SQLITE_DONE) {
    statement_->database_->fail(code);
  }
  return code == SQLITE_ROW;
}

std::int64_t execution::number(int column) const noexcept {
  return ::sqlite3_column_int64(prepared(), column);
}

std::string_view execution::text(int column) const noexcept {
  const auto* first = reinterpret_cast<const char*>(::sqlite3_column_text(prepared(), column));
  const int length = ::sqlite3_column_bytes(prepared(), column);
  return first == nullptr ? std::string_view()
                          : std::string_view(first, static_cast<std::size_t>(length));
}

byte_view execution::bytes(int column) const noexcept {
  const auto* first = static_cast<const std::byte*>(::sqlite3_column_blob(prepared(), column));
  return {first, static_cast<std::size_t>(::sqlite3_column_bytes(prepared(), column))};
}

bool execution::is_null(int column) const noexcept {
  return ::sqlite3_column_type(prepared(), column) == SQLITE_NULL;
}

void execution::pass_to(statement& target) const {
  execution passed = target.bind();
  for (int column = 0; column < ::sqlite3_column_count(prepared()); ++column) {
    target.check(::sqlite3_bind_value(passed.prepared(), column + 1,
                                      ::sqlite3_column_value(prepared(), column)));
  }
  passed.step();
}

// SQLite's `quote` ends a text at a null character.
std::string execution::literals_from(int first) const {
  std::string list;
  for (int column = first; column < ::sqlite3_column_count(prepared()); ++column) {
    list += column == first ? "" : ", ";
    const int type = ::sqlite3_column_type(prepared(), column);
    if (type != SQLITE_TEXT && type != SQLITE_BLOB) {
      list += std::to_string(number(column));
      continue;
    }
    list += "x'";
    const byte_view value = bytes(column);
    detail::append_hex(list, {reinterpret_cast<const char*>(value.data()), value.size()});
    list += type == SQLITE_TEXT ? "' || ''" : "'";
  }
  return list;
}

}  // namespace casty::sqlite
