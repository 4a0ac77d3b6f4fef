#include "persistence/sqlite/index_sums.hpp"

#include "persistence/checksum.hpp"

namespace casty::sqlite {

namespace {

// It covers the position, and keeps a damaged sum from condemning an intact stream.
std::int64_t checksum_of_sum(std::int64_t stream, std::uint64_t indexed, std::uint64_t sum) {
  wire::byte_buffer content;
  for (const std::uint64_t each : {static_cast<std::uint64_t>(stream), indexed, sum}) {
    content.append_number(each);
  }
  return static_cast<std::int64_t>(detail::checksum(content.view()));
}

}  // namespace

void index_sums::create_in(database& file) {
  if (!file.has_table("index_sums")) {
    file.execute(
        "CREATE TABLE index_sums(stream INTEGER PRIMARY KEY, sum INTEGER, checksum INTEGER)");
  }
}

index_sums::index_sums(database& file) {
  if (file.has_table("index_sums")) {
    sql_.emplace(statements{file.prepare("SELECT sum, checksum FROM index_sums WHERE stream = ?"),
                            file.prepare("INSERT OR REPLACE INTO index_sums VALUES(?, ?, ?)"),
                            file.prepare("DELETE FROM index_sums WHERE stream = ?")});
  }
}

std::optional<std::uint64_t> index_sums::find(std::int64_t stream, std::uint64_t indexed) {
  if (!sql_) {
    return std::nullopt;
  }
  execution row = sql_->find.bind(stream);
  if (!row.step()) {
    return std::nullopt;
  }
  const auto sum = static_cast<std::uint64_t>(row.number(0));
  return row.number(1) == checksum_of_sum(stream, indexed, sum) ? std::optional(sum) : std::nullopt;
}

void index_sums::put(std::int64_t stream, std::uint64_t indexed, std::uint64_t sum) {
  if (sql_) {
    sql_->put.bind(stream, static_cast<std::int64_t>(sum), checksum_of_sum(stream, indexed, sum))
        .step();
  }
}

void index_sums::remove(std::int64_t stream) {
  if (sql_) {
    sql_->remove.bind(stream).step();
  }
}

}  // namespace casty::sqlite
