/// @file
/// The sizes that decide where a SQLite file keeps the records of streams. They are not part of the
/// format. Tests use small ones; bench/micro/stream_store.cpp measures the defaults.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace casty::sqlite {

/// Of all journals on real disks. They hold their lock meanwhile.
inline constexpr std::chrono::seconds usual_reopen_delay{1};

struct stream_limits {
  /// The weight of a record is its size, but at least this.
  static constexpr std::size_t weight_min = 512;

  /// Above this weight, each commit moves streams out of the inbox. It never has twice as much.
  std::size_t inbox_weight = std::size_t{8} << 20U;
  /// A stream with this weight leaves the inbox, so a page of a copy that catches up bypasses it.
  std::size_t stream_weight = std::size_t{192} << 10U;
  /// Two chunks fit into a page of SQLite.
  std::size_t chunk_bytes = 1980;
  std::size_t places_per_run = 32;
  /// A backup copies, and the removal of an erased stream deletes, so much between two commits.
  std::size_t step_bytes = std::size_t{1} << 20U;
  /// A file up to this size is also checked when it is opened, not only in the background.
  std::int64_t checked_at_once_bytes = std::int64_t{4} << 20U;
  /// The check in the background leaves the disk to the start of the program for this time.
  std::chrono::milliseconds check_delay = std::chrono::seconds(1);
  /// From the end of one pass of that check to the next one.
  std::chrono::milliseconds check_interval = std::chrono::hours(24);
  /// The memory for the parsed chunks from which entities have loaded.
  std::size_t cache_bytes = std::size_t{16} << 20U;
  /// Events in chunks are due for the index at this weight for each of their entities,
  std::size_t lag_weight_per_entity = 32 * weight_min;
  /// or at this weight for their stream.
  std::size_t lag_weight = 2048 * weight_min;
  /// A purge begins this time after a deletion, or after a purge that has failed.
  std::chrono::milliseconds purge_delay = std::chrono::seconds(20);
  /// A file without writes for this time is quiet, and its deletions do not wait any longer.
  std::chrono::milliseconds quiet_time = std::chrono::seconds(2);
  /// A step that indexes, checks, purges or shrinks takes no further work after this time.
  std::chrono::milliseconds step_time = std::chrono::milliseconds(10);
  /// A step of a query reads no further record after this time.
  std::chrono::milliseconds load_time = std::chrono::milliseconds(5);
  /// Most steps also continue until they have read so many pages: see `step_deadline`.
  unsigned step_reads_min = 4;
  /// A file of an earlier release shrinks only in one step, and so only with this content or less.
  std::int64_t rebuilt_bytes_max = std::int64_t{16} << 20U;
  /// Tests turn it off, so that a closed file is like the file of a killed process.
  bool purges_at_end = true;
  /// See file_replacement.hpp. A program that only inspects a file turns it off.
  bool replaces_damaged_file = true;
  /// Such a program may also open the copy of an archive.
  bool opens_archive = false;
  /// The storage of a node tries to open its file again, this time after each error of its disk.
  /// Empty: the journal stays closed after a failed sync.
  std::optional<std::chrono::milliseconds> reopen_delay = {};
};

}  // namespace casty::sqlite
