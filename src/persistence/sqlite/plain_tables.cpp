#include "persistence/sqlite/plain_tables.hpp"

#include "persistence/checksum.hpp"
#include "persistence/sqlite/log_mark.hpp"
#include "persistence/sqlite/stream_catalog.hpp"

namespace casty::sqlite {

namespace {

// "cast", in the header of the file: marks a journal of casty.
constexpr std::int64_t application_id = 0x63617374;
constexpr std::int64_t layout_version = 1;

bool has_column(database& file, std::string_view table, std::string_view column) {
  return file.prepare("SELECT 1 FROM pragma_table_info(?) WHERE name = ?")
      .bind(table, column)
      .step();
}

// False if the disk is full.
bool add_column(database& file, const std::string& table, const std::string& column) {
  try {
    if (!has_column(file, table, column)) {
      file.prepare("ALTER TABLE " + table + " ADD COLUMN " + column + " INTEGER").bind().step();
    }
  } catch (const failure& failed) {
    if (failed.code() != errc::full) {
      throw;
    }
    return false;
  }
  return true;
}

}  // namespace

bool check_journal_file(database& file) {
  if (log_mark::has_foreign_log(file)) {
    throw failure(errc::bad_argument,
                  file.path() + ": it is a backup, but the write-ahead log beside it belongs to " +
                      "the file that it has replaced; move " + file.path() + "-wal away",
                  true);
  }
  const bool is_empty = file.number("SELECT count(*) FROM sqlite_schema") == 0;
  const std::int64_t owner = file.number("PRAGMA application_id");
  if (owner != application_id && !(is_empty && owner == 0)) {
    throw failure(errc::corrupt, file.path() + ": it is not a journal of casty", true);
  }
  if (const std::int64_t version = file.number("PRAGMA user_version"); version > layout_version) {
    throw failure(errc::unavailable,
                  file.path() + ": it was written by a newer version of casty (layout " +
                      std::to_string(version) + ")",
                  true);
  }
  if (const std::string problem = problem_of_log(file); !problem.empty()) {
    throw failure(errc::corrupt, file.path() + ": " + problem, true);
  }
  return owner == application_id;
}

// Release 0.4 has let nodes use an archive as their journal. A file with their data still opens.
bool is_unused_archive(database& file) {
  return !stream_catalog::exists_in(file) &&
         file.number("SELECT count(*) FROM sqlite_schema WHERE name = 'events'") != 0 &&
         file.prepare(
                 "SELECT 1 FROM entities WHERE name = 'casty.archive' AND id = (SELECT entity FROM "
                 "events ORDER BY position DESC LIMIT 1)")
             .bind()
             .step();
}

// Other logs are not checked: without `waits_for_disk`, and after earlier releases, a crash may
// leave a log that looks damaged.
std::string problem_of_log(database& file) {
  const bool is_damaged =
      (log_mark::is_in(file) || stream_catalog::exists_in(file)) && file.is_log_damaged();
  if (!is_damaged && !log_mark::is_log_lost(file)) {
    return {};
  }
  return std::string("its write-ahead log is ") +
         (is_damaged ? "damaged, so the newest commits are lost; restore a backup"
                     : "missing or empty, so the newest commits are lost; put the -wal file back, "
                       "restore a backup") +
         ", or run: casty journal accept-loss --file PATH";
}

// `position` is the order of all events. `last` keeps the number of the newest event when events
// are deleted.
void create_plain_tables(database& file) {
  file.execute(R"sql(
    BEGIN IMMEDIATE;
    CREATE TABLE types(
      id INTEGER PRIMARY KEY,
      name TEXT NOT NULL,
      version INTEGER NOT NULL,
      description TEXT NOT NULL,
      UNIQUE(name, version, description));
    CREATE TABLE entities(
      id INTEGER PRIMARY KEY,
      name TEXT NOT NULL UNIQUE,
      last INTEGER NOT NULL);
    CREATE TABLE events(
      position INTEGER PRIMARY KEY AUTOINCREMENT,
      entity INTEGER NOT NULL REFERENCES entities(id),
      sequence INTEGER NOT NULL,
      type INTEGER NOT NULL REFERENCES types(id),
      bytes BLOB NOT NULL,
      checksum INTEGER,
      committed_at INTEGER,
      UNIQUE(entity, sequence));
    CREATE TABLE snapshots(
      entity INTEGER NOT NULL REFERENCES entities(id),
      sequence INTEGER NOT NULL,
      type INTEGER NOT NULL REFERENCES types(id),
      bytes BLOB NOT NULL,
      checksum INTEGER,
      PRIMARY KEY(entity, sequence)) WITHOUT ROWID;
    PRAGMA application_id = 1667330932;
    PRAGMA user_version = 1;
    COMMIT;
  )sql");
}

bool has_checksum_columns(database& file) {
  return has_column(file, "events", "checksum") && has_column(file, "snapshots", "checksum");
}

bool add_checksum_columns(database& file) {
  return add_column(file, "events", "checksum") && add_column(file, "snapshots", "checksum");
}

bool has_time_column(database& file) { return has_column(file, "events", "committed_at"); }

bool add_time_column(database& file) { return add_column(file, "events", "committed_at"); }

std::uint64_t checksum_of_type(const wire::type_label& label) noexcept {
  return detail::checksum(bytes_of_name(label.description),
                          detail::checksum(bytes_of_name(label.name), label.version));
}

std::int64_t value_key::checksum(byte_view bytes) const noexcept {
  return static_cast<std::int64_t>(
      detail::checksum(bytes, detail::checksum(bytes_of_name(entity), type_checksum) + sequence));
}

byte_view value_key::checked_bytes(const database& file, const execution& row, int column) const {
  const byte_view bytes = row.bytes(column);
  if (!row.is_null(column + 1) && row.number(column + 1) != checksum(bytes)) {
    throw failure(errc::corrupt,
                  file.path() + ": event or snapshot " + std::to_string(sequence) + " of '" +
                      std::string(entity) + "' has a wrong checksum; restore a backup",
                  false);
  }
  return bytes;
}

}  // namespace casty::sqlite
