/// @file
/// `stream_inbox`: the table in which a commit stores the appends to all streams as one row.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <span>

#include "persistence/sqlite/stream_catalog.hpp"

namespace casty::sqlite {

/// Of a record, for `stream_limits`.
[[nodiscard]] std::size_t inbox_weight(const streams::stream_record& record) noexcept;
/// Of an entry with these records. It is not 0.
[[nodiscard]] std::size_t inbox_weight(std::span<const streams::record_ptr> records) noexcept;

/// Rows have consecutive numbers, whose range is in the head of the catalog. They are read only to
/// restore the memory.
///
/// @thread  One at a time.
class stream_inbox {
 public:
  stream_inbox(database& file, stream_catalog& catalog);

  /// Passes each entry to `take`, with the number of its row. Call it once, before any change.
  void read(streams::record_decoder& decoder,
            const std::function<void(std::int64_t row, const inbox_entry& entry)>& take);
  [[nodiscard]] std::int64_t next_row() const noexcept { return catalog_.head().next_inbox_row; }
  /// Of all rows.
  [[nodiscard]] std::size_t weight() const noexcept { return weight_; }

  void append(byte_view content, std::size_t weight);
  void delete_rows_before(std::int64_t row);

 private:
  database& file_;
  stream_catalog& catalog_;
  std::deque<std::size_t> weights_;  // of each row
  std::size_t weight_ = 0;
  statement append_;
  statement delete_;
};

}  // namespace casty::sqlite
