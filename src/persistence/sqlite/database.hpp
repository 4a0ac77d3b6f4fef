/// @file
/// A connection to SQLite and its statements, with errors as `casty::error`.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/core/error.hpp"
#include "casty/wire/bytes.hpp"
#include "os/files.hpp"
#include "persistence/grouped_journal.hpp"
#include "persistence/sqlite/file_lock.hpp"

struct sqlite3;
struct sqlite3_stmt;

namespace casty::sqlite {

using failure = detail::store_failure;

/// The disk is full, or has reported an error. Unlike damage or a refusal, that may pass.
class disk_failure : public failure {
 public:
  using failure::failure;
};

/// The file or its log is no longer at its path.
class moved_file : public failure {
 public:
  using failure::failure;
};

/// At the first opening, these errors show a wrong path or missing rights, which do not pass.
[[nodiscard]] bool is_mistake_in_path(int error_number) noexcept;

class statement;

struct for_reading {};

/// @thread  One at a time.
class database {
 public:
  /// Opens the file at `path`, or creates it. Only its owner may read a new file. Without a
  /// `vfs`, no other connection can use the file while this one exists.
  database(std::string path, const char* vfs);
  /// Opens a file that no writer has open, and changes neither it nor its log.
  database(std::string path, for_reading /*mode*/);
  database(const database&) = delete;
  database& operator=(const database&) = delete;

  /// Closes the connection, and opens the file that is at its path now. No statement may exist.
  /// Only for the default `vfs`.
  void reopen();
  /// Closes the connection without a checkpoint, and opens the same file again, while the lock
  /// stays. No statement may exist. After a failure, only another attempt may follow.
  void reconnect();
  /// The owner will `reconnect` after a final failure. Each failed write is final then, unless the
  /// disk is full. Otherwise only a failed sync is final.
  void expect_reconnects() noexcept { reconnects_ = true; }

  /// @throws  `failure` with corrupt if the file lacks a table or column of the statement.
  [[nodiscard]] statement prepare(std::string_view sql);
  void execute(const char* sql);
  /// Returns the first column of the first row.
  [[nodiscard]] std::int64_t number(std::string_view sql);
  [[nodiscard]] std::string text(std::string_view sql);
  [[nodiscard]] std::int64_t last_row() const noexcept;
  /// By the last statement that has changed a table.
  [[nodiscard]] std::int64_t changed_rows() const noexcept;
  /// Counts the pages that were not in the cache of SQLite. It may wrap around.
  [[nodiscard]] unsigned page_reads() const noexcept;
  [[nodiscard]] bool in_transaction() const noexcept;
  [[nodiscard]] bool has_table(std::string_view name);
  /// Runs SQLite's `quick_check` or `integrity_check`.
  ///
  /// @throws  `failure` with corrupt, or with unavailable if a read has failed.
  void run_check(std::string_view pragma);
  /// From now on, only `checkpoint` writes from the log to the file.
  void take_checkpoints();
  /// The number of pages in the log after the last commit.
  [[nodiscard]] int log_pages() const noexcept { return log_pages_; }
  /// Writes the log to the file. False if the log cannot start again, because a reader still uses
  /// it.
  bool checkpoint();
  /// Writes the log to the file, and truncates the log.
  void empty_log();
  /// The number of calls of these two functions, successful or not.
  [[nodiscard]] std::uint64_t checkpoints() const noexcept { return checkpoints_; }
  /// Makes all commits durable, also without `synchronous = FULL`.
  void sync_log();
  /// See `is_write_ahead_log_damaged`. False with another `vfs` than the default.
  [[nodiscard]] bool is_log_damaged() const;
  /// Closing the connection neither writes the log to the file, nor deletes it.
  void keep_log_at_close() noexcept;
  /// A long transaction begins new steps while it advances.
  void report_to(detail::thread_progress& progress) noexcept;
  /// Remembers which files are at the paths of the database and of its log.
  void remember_files();
  /// @throws  `moved_file`, a final failure, if one of these files was deleted, moved or replaced.
  ///          The next process would not find what is written to the open file. `disk_failure`,
  ///          also a final one, if the disk cannot tell.
  void check_files() const;
  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  [[nodiscard]] sqlite3* handle() const noexcept { return open_.get(); }
  /// The path of the file, as the default `vfs` resolves it. Empty with another one, and in memory.
  [[nodiscard]] std::string real_path() const;
  [[noreturn]] void fail(int code) const;
  /// For damage that cannot be assigned to a part of the content.
  [[noreturn]] void fail_damaged(const std::string& problem) const;
  /// The last such damage since the last call, also from SQLite itself. Empty: none.
  [[nodiscard]] std::string take_damage() noexcept { return std::exchange(damage_, {}); }

 private:
  struct closer {
    void operator()(sqlite3* open) const noexcept;
  };

  struct placed_file {
    std::string path;
    std::uint64_t device = 0;
    std::uint64_t inode = 0;

    friend bool operator==(const placed_file&, const placed_file&) = default;
  };
  // The inode is 0 if there is no file.
  [[nodiscard]] static placed_file file_at(const char* path);
  void open_for_writing(const char* vfs);
  void lock_file(const os::file_identity& opened);
  [[noreturn]] void fail_sync(const std::string& problem) const;

  std::string path_;
  bool is_on_this_machine_;
  bool reconnects_ = false;
  std::vector<placed_file> files_;
  int log_pages_ = 0;
  std::uint64_t checkpoints_ = 0;
  mutable std::string damage_;
  std::optional<file_lock> lock_;  // outlives the connection, which writes when it closes
  std::unique_ptr<sqlite3, closer> open_;
};

class execution;

/// A prepared statement, to be run again and again.
class statement {
 public:
  statement(database& database, sqlite3_stmt* prepared) noexcept
      : database_(&database), prepared_(prepared) {}

  /// Binds values from the first parameter on. The values must outlive the execution.
  template <class... Values>
  [[nodiscard]] execution bind(const Values&... values);

 private:
  friend class execution;
  struct finalizer {
    void operator()(sqlite3_stmt* prepared) const noexcept;
  };
  void bind_one(int position, std::int64_t value);
  void bind_one(int position, std::string_view value);
  void bind_one(int position, byte_view value);
  void check(int code) const;
  void reset() noexcept;

  database* database_;
  std::unique_ptr<sqlite3_stmt, finalizer> prepared_;
};

/// One run of a statement. It ends with this object, even after an exception: a statement that
/// still runs would prevent the log from starting again. Call `step`, then read columns from 0.
class execution {
 public:
  explicit execution(statement& statement) noexcept : statement_(&statement) {}
  execution(const execution&) = delete;
  execution& operator=(const execution&) = delete;
  ~execution() { statement_->reset(); }

  /// True if there is a row.
  bool step();
  [[nodiscard]] std::int64_t number(int column) const noexcept;
  /// Valid until the next step.
  [[nodiscard]] std::string_view text(int column) const noexcept;
  [[nodiscard]] byte_view bytes(int column) const noexcept;
  [[nodiscard]] bool is_null(int column) const noexcept;
  /// Runs a statement, perhaps of another connection, with the columns of this row as its values.
  void pass_to(statement& target) const;
  /// This column and all later ones, as a list in SQL.
  [[nodiscard]] std::string literals_from(int first) const;

 private:
  [[nodiscard]] sqlite3_stmt* prepared() const noexcept { return statement_->prepared_.get(); }

  statement* statement_;
};

template <class... Values>
execution statement::bind(const Values&... values) {
  reset();
  [[maybe_unused]] int position = 0;
  (bind_one(++position, values), ...);
  return execution(*this);
}

}  // namespace casty::sqlite
