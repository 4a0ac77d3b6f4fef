#include "persistence/sqlite/stream_catalog.hpp"

#include <string>
#include <string_view>

namespace casty::sqlite {

namespace {

// This table, and the checksum and first number of its head, are the same in all formats.
constexpr std::string_view catalog_schema =
    "CREATE TABLE stream_catalog(id INTEGER PRIMARY KEY, checksum INTEGER, content BLOB)";
constexpr std::string_view other_stream_schemas =
    ";CREATE TABLE stream_inbox(id INTEGER PRIMARY KEY, checksum INTEGER, content BLOB)"
    ";CREATE TABLE stream_chunks(stream INTEGER, last INTEGER, checksum INTEGER, content BLOB, "
    "UNIQUE(stream, last))"
    ";CREATE TABLE stream_entities(stream INTEGER, name BLOB, checksum INTEGER, content BLOB, "
    "PRIMARY KEY(stream, name)) WITHOUT ROWID"
    ";CREATE TABLE stream_runs(stream INTEGER, name BLOB, last INTEGER, checksum INTEGER, "
    "content BLOB, PRIMARY KEY(stream, name, last)) WITHOUT ROWID";

std::string expected_stream_schemas() {
  return std::string(catalog_schema).append(other_stream_schemas);
}

std::string stored_stream_schemas(database& file) {
  return file.text(
      "SELECT group_concat(sql, ';') FROM sqlite_schema WHERE name IN ('stream_catalog', "
      "'stream_inbox', 'stream_chunks', 'stream_entities', 'stream_runs')");
}

}  // namespace

bool stream_catalog::exists_in(database& file) { return !stored_stream_schemas(file).empty(); }

void stream_catalog::create_in(database& file) {
  file.execute(("BEGIN;" + expected_stream_schemas()).c_str());
  wire::byte_buffer head;
  encode(head, head_row());
  file.prepare("INSERT INTO stream_catalog VALUES(0, ?, ?)")
      .bind(row_checksum({stream_table::catalog, 0}, head.view()), head.view())
      .step();
  file.execute("COMMIT");
}

stream_catalog::stream_catalog(database& file)
    : file_(file),
      head_(read_head(file)),
      put_(file.prepare("INSERT INTO stream_catalog VALUES(?1, ?2, ?3) "
                        "ON CONFLICT DO UPDATE SET checksum = ?2, content = ?3")),
      remove_(file.prepare("DELETE FROM stream_catalog WHERE id = ?")) {}

head_row stream_catalog::read_head(database& file) {
  const std::string schemas = stored_stream_schemas(file);
  if (!schemas.starts_with(catalog_schema)) {
    throw error(errc::corrupt, "the table stream_catalog is missing, or has other columns");
  }
  statement query = file.prepare("SELECT content, checksum FROM stream_catalog WHERE id = 0");
  execution row = query.bind();
  if (!row.step()) {
    throw_damaged(stream_table::catalog, "lost its first row");
  }
  const head_row head = decode_head(checked_content({stream_table::catalog, 0}, row));
  if (head.format != stream_format) {
    throw failure(errc::unavailable,
                  file.path() + ": a newer version of casty has written its replicated events " +
                      "(format " + std::to_string(head.format) + "); use that version",
                  false);
  }
  if (schemas != expected_stream_schemas()) {
    throw error(errc::corrupt, "a table of its streams is missing, or has other columns");
  }
  return head;
}

std::vector<std::pair<std::int64_t, catalog_row>> stream_catalog::read() {
  std::vector<std::pair<std::int64_t, catalog_row>> rows;
  std::uint64_t digest = 0;
  statement query =
      file_.prepare("SELECT content, checksum, id FROM stream_catalog WHERE id <> 0 ORDER BY id");
  for (execution row = query.bind(); row.step();) {
    const std::int64_t id = row.number(2);
    rows.emplace_back(id, decode_catalog_row(checked_content({stream_table::catalog, id}, row)));
    digest += checksums_[id] = static_cast<std::uint64_t>(row.number(1));
  }
  if (digest != head_.digest) {
    throw_damaged(stream_table::catalog, "a missing or outdated row");
  }
  return rows;
}

std::int64_t stream_catalog::add(const catalog_row& row) {
  replace(head_.next_id, row);
  return head_.next_id++;
}

void stream_catalog::replace(std::int64_t id, const catalog_row& row) {
  buffer_.clear();
  encode(buffer_, row);
  const std::uint64_t checksum = write_row(id);
  head_.digest += checksum - std::exchange(checksums_[id], checksum);
  is_head_changed_ = true;
}

void stream_catalog::remove(std::int64_t id) {
  remove_.bind(id).step();
  head_.digest -= checksums_.at(id);
  checksums_.erase(id);
  is_head_changed_ = true;
}

void stream_catalog::set_inbox_rows(std::int64_t first, std::int64_t next) noexcept {
  head_.first_inbox_row = first;
  head_.next_inbox_row = next;
  is_head_changed_ = true;
}

void stream_catalog::write_head() {
  if (std::exchange(is_head_changed_, false)) {
    buffer_.clear();
    encode(buffer_, head_);
    write_row(0);
  }
}

std::uint64_t stream_catalog::write_row(std::int64_t id) {
  const std::int64_t checksum = row_checksum({stream_table::catalog, id}, buffer_.view());
  put_.bind(id, checksum, buffer_.view()).step();
  return static_cast<std::uint64_t>(checksum);
}

}  // namespace casty::sqlite
