/// @file
/// The layout of the events and snapshots that a journal file has outside of streams, and the
/// checks that come before its first use.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "casty/persistence/journal.hpp"
#include "persistence/sqlite/database.hpp"

namespace casty::sqlite {

/// Only reads.
///
/// @returns  False for a new file, which has no tables.
/// @throws   `failure` with corrupt if the file is not a journal, or if its write-ahead log is
///           damaged or lost. With unavailable if it has a later layout.
[[nodiscard]] bool check_journal_file(database& file);
/// Whether an export has written the file, and nothing else has.
[[nodiscard]] bool is_unused_archive(database& file);
/// Why commits of the write-ahead log are lost. Empty if none is known to be.
[[nodiscard]] std::string problem_of_log(database& file);

void create_plain_tables(database& file);
[[nodiscard]] bool has_checksum_columns(database& file);
/// Earlier releases name the columns that they write, so their rows get NULL there.
///
/// @returns  False if the disk is full.
[[nodiscard]] bool add_checksum_columns(database& file);
/// The column `committed_at` of the events has seconds since 1970, or NULL.
[[nodiscard]] bool has_time_column(database& file);
/// Like `add_checksum_columns`.
[[nodiscard]] bool add_time_column(database& file);

[[nodiscard]] std::uint64_t checksum_of_type(const wire::type_label& label) noexcept;

/// The identity of an event or snapshot. Its checksum covers these fields and its bytes.
struct value_key {
  std::string_view entity;
  std::uint64_t sequence;
  std::uint64_t type_checksum;

  [[nodiscard]] std::int64_t checksum(byte_view bytes) const noexcept;
  /// Returns this column of the row, if the next column has its checksum, or NULL.
  ///
  /// @throws  `failure` with corrupt.
  [[nodiscard]] byte_view checked_bytes(const database& file, const execution& row,
                                        int column) const;
};

}  // namespace casty::sqlite
