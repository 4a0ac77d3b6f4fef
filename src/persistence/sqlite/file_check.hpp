/// @file
/// `file_check`: searches a journal file for damage, in small steps between its transactions.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "persistence/sqlite/database.hpp"
#include "persistence/sqlite/step_deadline.hpp"
#include "persistence/sqlite/stream_rows.hpp"

namespace casty::sqlite {

/// Reads each table and index once, compares them, and verifies the checksums of streams. SQLite's
/// `integrity_check` cannot pause, so it would stop all writes or all checkpoints until its end.
///
/// @thread  One at a time.
class file_check {
 public:
  using clock = std::chrono::steady_clock;
  /// Like `stream_tables::verify_next`.
  using stream_verifier = std::function<bool(std::int64_t& stream)>;

  /// @param reads_values  Also verifies the checksums of plain events and snapshots. In a journal
  ///                      that is in use, such damage fails only the reads of its entity.
  explicit file_check(database& file, stream_verifier verify_next = {}, bool reads_values = false)
      : file_(file), verify_next_(std::move(verify_next)), reads_values_(reads_values) {}

  /// Begins a pass.
  void start_after(clock::duration delay) noexcept;
  /// Of the next step. Nothing before the start, and after the end of a pass.
  [[nodiscard]] std::optional<clock::time_point> deadline() const noexcept { return deadline_; }
  [[nodiscard]] bool is_due() const noexcept { return deadline_ && *deadline_ <= clock::now(); }
  /// Reads about 128 KiB, or less if `end` passes. It tries again after a failed read.
  ///
  /// @returns  The damage of a stream. The next step continues behind it.
  /// @throws   `failure` with corrupt for other damage, which ends the pass.
  [[nodiscard]] std::optional<stream_damage> step(step_deadline end = {});
  /// Like `step`, but it also throws `stream_damage`, and the failure of a read.
  ///
  /// @returns  False at the end of the pass.
  [[nodiscard]] bool advance(step_deadline end);
  [[nodiscard]] bool advance();

 private:
  // False at the end of the tree.
  [[nodiscard]] bool read_rows(step_deadline end);
  void check_value(const execution& row);

  database& file_;
  stream_verifier verify_next_;
  bool reads_values_;
  std::optional<clock::time_point> deadline_;
  bool has_verified_ = false;  // all streams
  std::size_t tree_ = 0;
  std::string last_key_;          // as SQL; empty at the beginning of a tree
  std::int64_t last_stream_ = 0;  // that was verified
  std::map<std::int64_t, std::uint64_t> type_checksums_;
};

}  // namespace casty::sqlite
