#include "persistence/sqlite/file_check.hpp"

#include <algorithm>
#include <array>

#include "persistence/sqlite/plain_tables.hpp"

namespace casty::sqlite {

namespace {

struct checked_tree {
  const char* table;
  const char* key;
  // Five columns. With a checksum: the content, the checksum, and the fields of `row_key`.
  const char* columns = "0, 0, 0, 0, 0";
  std::optional<stream_table> checksum = {};
  // Whether the index has this row of a table, or the table this row of an index.
  const char* has_twin = "1";
};

// The fields of `value_key` follow the bytes and their checksum.
constexpr const char* value_columns =
    "bytes, checksum, type, sequence, (SELECT name FROM entities WHERE id = entity)";

// A query for the key alone reads the index.
constexpr std::array checked_trees = {
    checked_tree{"sqlite_sequence", "rowid"},
    checked_tree{"types", "id", "description, 0, 0, 0, name"},
    checked_tree{"types", "name, version, description"},
    checked_tree{
        .table = "entities",
        .key = "id",
        .columns = "name, last, 0, 0, 0",
        .has_twin = "id IS (SELECT id FROM entities AS twin WHERE twin.name = entities.name)"},
    checked_tree{
        .table = "entities",
        .key = "name",
        .has_twin = "name IS (SELECT name FROM entities AS twin WHERE twin.id = entities.id)"},
    checked_tree{"snapshots", "entity, sequence", value_columns},
    checked_tree{.table = "events",
                 .key = "entity, sequence",
                 .has_twin = "(entity, sequence) IS (SELECT entity, sequence FROM events AS twin "
                             "WHERE twin.position = events.position)"},
    checked_tree{.table = "events",
                 .key = "position",
                 .columns = value_columns,
                 .has_twin =
                     "position IS (SELECT position FROM events AS twin "
                     "WHERE twin.entity = events.entity AND twin.sequence = events.sequence)"},
    checked_tree{"stream_catalog", "id", "content, checksum, id, 0, ''", stream_table::catalog},
    checked_tree{"stream_inbox", "id", "content, checksum, id, 0, ''", stream_table::inbox},
    checked_tree{"index_sums", "stream"},
    checked_tree{"stream_entities", "stream, name", "content, checksum, stream, 0, name",
                 stream_table::entities},
    checked_tree{"stream_runs", "stream, name, last", "content, checksum, stream, last, name",
                 stream_table::runs},
    checked_tree{"stream_chunks", "stream, last", "content, checksum, stream, last, ''",
                 stream_table::chunks},
    checked_tree{.table = "stream_chunks",
                 .key = "rowid",
                 .has_twin =
                     "rowid IS (SELECT rowid FROM stream_chunks AS twin WHERE "
                     "twin.stream = stream_chunks.stream AND twin.last = stream_chunks.last)"},
};

constexpr std::size_t check_step_bytes = std::size_t{128} << 10U;
constexpr std::size_t check_row_bytes = 64;  // beside its content
constexpr std::chrono::nanoseconds check_pause_min = std::chrono::milliseconds(5);
constexpr std::chrono::nanoseconds check_pause_max = std::chrono::seconds(1);

}  // namespace

void file_check::start_after(clock::duration delay) noexcept {
  deadline_ = clock::now() + delay;
  has_verified_ = false;
  tree_ = 0;
  last_key_.clear();
  last_stream_ = 0;
  type_checksums_.clear();
}

std::optional<stream_damage> file_check::step(step_deadline end) {
  const clock::time_point began = clock::now();
  deadline_.reset();
  std::optional<stream_damage> found;
  try {
    if (!advance(end)) {
      return found;
    }
  } catch (const stream_damage& damage) {
    found = damage;
  } catch (const failure& failed) {
    if (failed.code() == errc::corrupt) {
      throw;
    }
    deadline_ = clock::now() + check_pause_max;
    return found;
  }
  // The writer keeps nine tenths of its time.
  const clock::time_point now = clock::now();
  deadline_ = now + std::clamp(9 * (now - began), check_pause_min, check_pause_max);
  return found;
}

bool file_check::advance() { return advance(step_deadline()); }

// The indexes of streams come first, so that the loads after a failover find them verified.
bool file_check::advance(step_deadline end) {
  if (!has_verified_ && verify_next_ && verify_next_(last_stream_)) {
    return true;
  }
  has_verified_ = true;
  if (tree_ == checked_trees.size()) {
    return false;
  }
  if (!read_rows(end)) {
    ++tree_;
    last_key_.clear();
  }
  return true;
}

bool file_check::read_rows(step_deadline end) {
  const checked_tree& tree = checked_trees.at(tree_);
  const std::string table = tree.table;
  const std::string key = tree.key;
  if (!file_.has_table(table)) {
    return false;
  }
  const bool is_value = tree.columns == value_columns;
  const bool checks_value = is_value && reads_values_ && has_checksum_columns(file_);
  const std::string columns = is_value && !checks_value ? "bytes, 0, 0, 0, 0" : tree.columns;
  const std::string is_later = last_key_.empty() ? "1" : "(" + key + ") > (" + last_key_ + ")";
  statement query =
      file_.prepare("SELECT " + columns + ", " + is_later + ", " + tree.has_twin + ", " + key +
                    " FROM " + table + " WHERE " + is_later + " ORDER BY " + key);
  std::size_t bytes = 0;
  for (execution row = query.bind(); row.step();) {
    if (row.number(5) == 0) {  // the check would never end
      file_.fail_damaged("the table " + table + " has rows that are not in order");
    }
    if (row.number(6) == 0) {
      file_.fail_damaged("the table " + table + " differs from its index");
    }
    if (checks_value) {
      check_value(row);
    }
    const row_key checked{tree.checksum.value_or(stream_table()), row.number(2),
                          static_cast<std::uint64_t>(row.number(3)), name_of_bytes(row.bytes(4))};
    if (tree.checksum && row.number(1) != row_checksum(checked, row.bytes(0))) {
      if (checked.table < stream_table::chunks) {
        file_.fail_damaged("the table " + table + " has a row with a wrong checksum");
      }
      last_key_ = row.literals_from(7);
      throw stream_damage(checked.table, checked.id, "a row with a wrong checksum");
    }
    bytes += check_row_bytes + row.bytes(0).size();
    if (bytes >= check_step_bytes || end.has_passed()) {
      last_key_ = row.literals_from(7);
      return true;
    }
  }
  return false;
}

void file_check::check_value(const execution& row) {
  const auto [type, is_new] = type_checksums_.try_emplace(row.number(2));
  if (is_new) {
    statement query = file_.prepare("SELECT name, version, description FROM types WHERE id = ?");
    if (execution label = query.bind(type->first); label.step()) {
      type->second = checksum_of_type(
          {label.text(0), static_cast<std::uint32_t>(label.number(1)), label.text(2)});
    }
  }
  const value_key key{row.text(4), static_cast<std::uint64_t>(row.number(3)), type->second};
  (void)key.checked_bytes(file_, row, 0);
}

}  // namespace casty::sqlite
