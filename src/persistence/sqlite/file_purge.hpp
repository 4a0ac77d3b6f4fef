/// @file
/// `file_purge`: removes the bytes of deleted data from a journal file and its log, and shrinks the
/// file. Decision 85 has the reasons.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "persistence/sqlite/database.hpp"
#include "persistence/sqlite/stream_file.hpp"

namespace casty::sqlite {

/// A purge covers the deletions that were committed before its first step. It moves all streams out
/// of the inbox, and then empties the log. Call the steps between transactions. If a step throws,
/// roll its transaction back, and call `fail`.
///
/// @thread  One at a time.
class file_purge {
 public:
  using clock = std::chrono::steady_clock;

  file_purge(database& file, stream_file& streams, const stream_limits& limits) noexcept
      : file_(file), streams_(streams), limits_(limits) {}

  /// Lets a purge begin after this time at the latest.
  void start_within(clock::duration delay) noexcept;
  /// Call it after each commit with writes.
  void note_write(bool has_deleted) noexcept;
  /// The journal closes, so each deletion is due at once.
  /// @thread  Any.
  void end() noexcept { is_ending_ = limits_.purges_at_end; }
  [[nodiscard]] bool delays_end() const noexcept {
    return is_ending_ && (has_deletions_ || phase_ != phase::waiting);
  }
  /// Of the next step of either kind. Nothing if there is no work.
  [[nodiscard]] std::optional<clock::time_point> deadline() const noexcept;

  [[nodiscard]] bool is_due() const noexcept;
  void step();
  [[nodiscard]] bool is_shrink_due() const noexcept;
  void shrink();

  /// Plans another attempt, unless the file is damaged.
  void fail(errc code) noexcept;
  /// Since the last purge began.
  [[nodiscard]] bool has_failed() const noexcept { return has_failed_; }

 private:
  enum class phase : std::uint8_t { waiting, streams, log };

  [[nodiscard]] std::optional<clock::time_point> purge_deadline() const noexcept;
  [[nodiscard]] bool is_quiet() const noexcept { return quiet_at_ <= clock::now(); }
  void move_streams();
  void empty_log();
  [[nodiscard]] bool should_shrink();

  database& file_;
  stream_file& streams_;
  stream_limits limits_;
  phase phase_ = phase::waiting;
  std::vector<std::int64_t> unmoved_;  // streams
  bool has_deletions_ = false;         // that no purge covers yet
  bool has_failed_ = false;
  bool was_busy_ = false;  // at the last purge; a quiet file shrinks with less free space
  std::atomic<bool> is_ending_ = false;
  clock::time_point quiet_at_;
  std::optional<clock::time_point> start_at_;
  std::optional<clock::time_point> shrink_at_;
};

}  // namespace casty::sqlite
