/// @file
/// `log_mark`: shows in a SQLite file that its write-ahead log has commits which the file lacks.
///
/// Without the mark, a file that has lost its log looks like an intact, older one.
#pragma once

#include <cstdint>
#include <optional>

#include "persistence/sqlite/database.hpp"

namespace casty::sqlite {

/// The mark is the `user_version` -1. It is written to the file behind SQLite's back, after a
/// commit has put the first page into the log, with the version 1.
///
/// Invariant: while the file has the mark, its log has a durable first page without it. So SQLite
/// sees the mark only if the log is lost. Each checkpoint removes it, also one of another program.
///
/// @thread  The thread of the connection.
class log_mark {
 public:
  /// @param file  Its commits wait for the disk, and its `user_version` is 1.
  explicit log_mark(database& file) noexcept : file_(file) {}

  /// Call it last in a transaction. It changes nothing in a transaction without writes.
  void before_commit();
  void after_commit() noexcept;

  /// Whether the file has the mark, with or without its log.
  [[nodiscard]] static bool is_in(const database& file) noexcept;
  /// Whether the file is a backup that was never opened, and a log lies beside it. Call it before
  /// SQLite reads the file.
  [[nodiscard]] static bool has_foreign_log(const database& file);
  [[nodiscard]] static bool is_log_lost(database& file);

 private:
  database& file_;
  std::optional<std::uint64_t> marked_at_;  // a value of `database::checkpoints`
  bool has_first_page_ = false;             // the transaction
};

}  // namespace casty::sqlite
