/// @file
/// `file_check`: searches a journal file for damage, in small steps between its transactions.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

#include "persistence/sqlite/database.hpp"

namespace casty::sqlite {

/// Reads each table and index once, and compares the checksums of streams. SQLite's `quick_check`
/// cannot pause, so it would stop all writes or all checkpoints until its end.
///
/// @thread  One at a time.
class file_check {
 public:
  using clock = std::chrono::steady_clock;

  explicit file_check(database& file) noexcept : file_(file) {}

  void start_after(clock::duration delay) noexcept { deadline_ = clock::now() + delay; }
  /// Of the next step. Nothing before the start, and after the end.
  [[nodiscard]] std::optional<clock::time_point> deadline() const noexcept { return deadline_; }
  [[nodiscard]] bool is_due() const noexcept { return deadline_ && *deadline_ <= clock::now(); }
  /// @returns  The error of a damaged row of a stream, which ends the check.
  /// @throws   `failure` with corrupt for a damaged page.
  [[nodiscard]] std::optional<error> step();

 private:
  // False at the end of the tree.
  [[nodiscard]] bool read_rows();

  database& file_;
  std::optional<clock::time_point> deadline_;
  std::size_t tree_ = 0;
  std::string last_key_;  // as SQL; empty at the beginning of a tree
};

}  // namespace casty::sqlite
