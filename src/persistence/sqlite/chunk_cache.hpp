/// @file
/// `chunk_cache`: parsed rows of `stream_chunks`, which the entities of a shard share in recovery.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "persistence/sqlite/stream_rows.hpp"

namespace casty::sqlite {

/// Each entity reads the chunks of its shard in ascending order. If they do not all fit, the least
/// recently used chunk is the next one needed. So evictions cycle through the keys in descending
/// order instead.
///
/// @thread  One at a time.
class chunk_cache {
 public:
  explicit chunk_cache(std::size_t bytes_max) noexcept : bytes_max_(bytes_max) {}

  /// The chunk that covers this index, or null. It is valid until the next change.
  [[nodiscard]] const record_chunk* find(std::int64_t stream, std::uint64_t index) const;
  void add(std::int64_t stream, record_chunk&& chunk);
  /// Removes the chunks whose `last` is in this closed range.
  void remove(std::int64_t stream, std::uint64_t from, std::uint64_t to);

 private:
  using key = std::pair<std::int64_t, std::uint64_t>;  // stream and `last`

  std::map<key, record_chunk> chunks_;
  key evicted_;  // the latest
  std::size_t bytes_ = 0;
  std::size_t bytes_max_;
};

}  // namespace casty::sqlite
