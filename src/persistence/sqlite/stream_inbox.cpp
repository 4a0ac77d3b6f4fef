#include "persistence/sqlite/stream_inbox.hpp"

#include <algorithm>

#include "persistence/sqlite/stream_limits.hpp"

namespace casty::sqlite {

std::size_t inbox_weight(const streams::stream_record& record) noexcept {
  return std::max(streams::bytes_of(record), stream_limits::weight_min);
}

std::size_t inbox_weight(std::span<const streams::record_ptr> records) noexcept {
  std::size_t weight = 0;
  for (const streams::record_ptr& record : records) {
    weight += inbox_weight(*record);
  }
  return std::max(weight, stream_limits::weight_min);
}

stream_inbox::stream_inbox(database& file, stream_catalog& catalog)
    : file_(file),
      catalog_(catalog),
      append_(file.prepare("INSERT INTO stream_inbox VALUES(?, ?, ?)")),
      delete_(file.prepare("DELETE FROM stream_inbox WHERE id < ?")) {}

void stream_inbox::read(streams::record_decoder& decoder,
                        const std::function<void(std::int64_t, const inbox_entry&)>& take) {
  std::int64_t id = catalog_.head().first_inbox_row;
  statement query = file_.prepare("SELECT content, checksum, id FROM stream_inbox ORDER BY id");
  for (execution row = query.bind(); row.step(); ++id) {
    if (row.number(2) != id) {
      throw_damaged(stream_table::inbox, "lost a row");
    }
    std::size_t& weight = weights_.emplace_back();
    for (const inbox_entry& each :
         decode_inbox_row(checked_content({stream_table::inbox, id}, row), decoder)) {
      weight += inbox_weight(each.change.records);
      take(id, each);
    }
    weight_ += weight;
  }
  if (id != next_row()) {
    throw_damaged(stream_table::inbox, "another last row than the catalog names");
  }
}

void stream_inbox::append(byte_view content, std::size_t weight) {
  append_.bind(next_row(), row_checksum({stream_table::inbox, next_row()}, content), content)
      .step();
  weights_.push_back(weight);
  weight_ += weight;
  catalog_.set_inbox_rows(catalog_.head().first_inbox_row, next_row() + 1);
}

void stream_inbox::delete_rows_before(std::int64_t row) {
  std::int64_t first = catalog_.head().first_inbox_row;
  if (row <= first) {
    return;
  }
  delete_.bind(row).step();
  for (; first < row; ++first) {
    weight_ -= weights_.front();
    weights_.pop_front();
  }
  catalog_.set_inbox_rows(first, next_row());
}

}  // namespace casty::sqlite
