/// @file
/// `index_sums`: the table that reveals an outdated row of an entity.
#pragma once

#include <cstdint>
#include <optional>

#include "persistence/sqlite/database.hpp"

namespace casty::sqlite {

/// If a disk drops a write, an old row remains, and its own checksum is right. So this table has
/// the sum of the checksums of a stream's rows in `stream_entities`.
///
/// An earlier release may have changed these rows without the sum, but only when the indexed
/// position of the stream grew. So a sum counts only for the position at which it was stored.
///
/// @thread  One at a time.
class index_sums {
 public:
  static void create_in(database& file);

  /// In a file without the table, nothing is found or stored.
  explicit index_sums(database& file);

  [[nodiscard]] std::optional<std::uint64_t> find(std::int64_t stream, std::uint64_t indexed);
  void put(std::int64_t stream, std::uint64_t indexed, std::uint64_t sum);
  void remove(std::int64_t stream);

 private:
  struct statements {
    statement find;
    statement put;
    statement remove;
  };

  std::optional<statements> sql_;
};

}  // namespace casty::sqlite
