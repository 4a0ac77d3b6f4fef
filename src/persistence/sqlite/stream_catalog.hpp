/// @file
/// `stream_catalog`: the table with the format, the types, the stores and the copies of a file.
#pragma once

#include <cstdint>
#include <unordered_map>
#include <utility>
#include <vector>

#include "persistence/sqlite/database.hpp"
#include "persistence/sqlite/stream_rows.hpp"

namespace casty::sqlite {

/// The digest in its head reveals a row that is missing or outdated.
///
/// @thread  One at a time.
class stream_catalog {
 public:
  /// True if the file has at least one of the tables of streams.
  [[nodiscard]] static bool exists_in(database& file);
  /// Creates all tables of streams, in a transaction of its own.
  static void create_in(database& file);

  /// Reads the head, and checks the format and the tables.
  explicit stream_catalog(database& file);

  /// Returns all other rows, by ascending id. Call it once, before any change.
  [[nodiscard]] std::vector<std::pair<std::int64_t, catalog_row>> read();
  /// Returns the id of the new row.
  std::int64_t add(const catalog_row& row);
  void replace(std::int64_t id, const catalog_row& row);
  void remove(std::int64_t id);
  [[nodiscard]] bool has(std::int64_t id) const noexcept { return checksums_.contains(id); }

  [[nodiscard]] const head_row& head() const noexcept { return head_; }
  void set_inbox_rows(std::int64_t first, std::int64_t next) noexcept;
  /// Changes the head. SQLite does not write or sync a commit that leaves all rows as they were.
  void force_write() noexcept {
    ++head_.next_id;
    is_head_changed_ = true;
  }
  /// Writes the head if it has changed. Call it before each commit.
  void write_head();

 private:
  [[nodiscard]] static head_row read_head(database& file);
  // Writes `buffer_`, and returns its checksum.
  std::uint64_t write_row(std::int64_t id);

  database& file_;
  head_row head_;
  bool is_head_changed_ = false;
  std::unordered_map<std::int64_t, std::uint64_t> checksums_;
  wire::byte_buffer buffer_;
  statement put_;
  statement remove_;
};

}  // namespace casty::sqlite
