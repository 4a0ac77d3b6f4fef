/// @file
/// `stream_chunks`: the table with the records of streams.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "persistence/sqlite/chunk_cache.hpp"
#include "persistence/sqlite/database.hpp"
#include "persistence/sqlite/stream_limits.hpp"
#include "persistence/streams/record_codec.hpp"

namespace casty::sqlite {

/// A row is a chunk: several small records, or one large record. The chunks of a stream cover all
/// its indexes, also those of compacted records. So a missing row does not look like compaction.
/// Discard the object if a transaction with its changes fails, because it caches rows.
///
/// @thread  One at a time.
class stream_chunks {
 public:
  stream_chunks(database& file, streams::record_encoder& encoder, streams::record_decoder& decoder,
                const stream_limits& limits);

  /// Extends a stream from `previous` to `end`.
  ///
  /// @param may_read  False for a damaged stream.
  void append(std::int64_t stream, std::uint64_t previous, std::uint64_t end,
              std::span<const streams::record_ptr> records, bool may_read = true);
  /// Fills a new stream with the intact chunks of a damaged one, which has this state.
  void copy_readable(std::int64_t from, std::int64_t to, const streams::copy_state& state);
  /// Shortens a stream to `end`.
  void truncate(std::int64_t stream, std::uint64_t end);
  /// Removes records, and clears `indexes`.
  void remove(std::int64_t stream, std::vector<std::uint64_t>& indexes);
  /// Removes the events up to `sequence` from a record, which has a later event.
  void remove_events(std::int64_t stream, std::uint64_t index, std::uint64_t sequence);
  /// Deletes rows of an erased stream with about so many bytes. False if it had none.
  bool delete_some(std::int64_t stream, std::size_t bytes);

  /// Passes the records above `previous` and up to `end` to `take`, until it returns false.
  void scan(std::int64_t stream, std::uint64_t previous, std::uint64_t end,
            const std::function<bool(streams::record_ptr)>& take);
  /// Only this function reads from the cache.
  [[nodiscard]] streams::record_ptr record_at(std::int64_t stream, std::uint64_t index);
  [[nodiscard]] record_chunk chunk_at(std::int64_t stream, std::uint64_t index);

 private:
  // Deletes and returns the chunk with this index, if it exists and is not larger than `bytes`.
  // Otherwise `last` of the result is 0.
  [[nodiscard]] record_chunk take_if_small(std::int64_t stream, std::uint64_t index,
                                           std::size_t bytes);
  void write_merged(std::int64_t stream, record_chunk& chunk);
  // Only these two change the table, and they remove the same rows from the cache.
  void delete_rows(std::int64_t stream, std::uint64_t from, std::uint64_t to);
  void write(std::int64_t stream, std::uint64_t previous, std::uint64_t last,
             std::span<const record_chunk::entry> entries);
  [[nodiscard]] streams::record_ptr decode(const record_chunk::entry& entry);

  streams::record_encoder& encoder_;
  streams::record_decoder& decoder_;
  std::size_t chunk_bytes_;
  wire::byte_buffer spare_;  // keeps its capacity for the next `append`
  chunk_cache cache_;
  statement find_;
  statement sizes_;
  statement put_;
  statement delete_;
};

}  // namespace casty::sqlite
