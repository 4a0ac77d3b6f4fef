#include "persistence/sqlite/file_check.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

#include "persistence/sqlite/stream_rows.hpp"

namespace casty::sqlite {

namespace {

struct checked_tree {
  const char* table;
  const char* key;
  // Five columns. With a checksum: the content, the checksum, and the fields of `row_key`.
  const char* columns = "0, 0, 0, 0, 0";
  std::optional<stream_table> checksum = {};
};

// A query for the key alone reads the index. The catalog and the inbox are read at each opening.
constexpr std::array checked_trees = {
    checked_tree{"sqlite_sequence", "rowid"},
    checked_tree{"types", "id", "description, 0, 0, 0, name"},
    checked_tree{"types", "name, version, description"},
    checked_tree{"entities", "id", "name, last, 0, 0, 0"},
    checked_tree{"entities", "name"},
    checked_tree{"snapshots", "entity, sequence", "bytes, 0, 0, 0, 0"},
    checked_tree{"events", "entity, sequence"},
    checked_tree{"events", "position", "bytes, 0, 0, 0, 0"},
    checked_tree{"stream_entities", "stream, name", "content, checksum, stream, 0, name",
                 stream_table::entities},
    checked_tree{"stream_runs", "stream, name, last", "content, checksum, stream, last, name",
                 stream_table::runs},
    checked_tree{"stream_chunks", "stream, last", "content, checksum, stream, last, ''",
                 stream_table::chunks},
};

constexpr std::size_t check_step_bytes = std::size_t{128} << 10U;
constexpr std::size_t check_row_bytes = 64;  // beside its content
constexpr std::chrono::nanoseconds check_pause_min = std::chrono::milliseconds(5);
constexpr std::chrono::nanoseconds check_pause_max = std::chrono::seconds(1);

}  // namespace

std::optional<error> file_check::step() {
  const clock::time_point began = clock::now();
  deadline_.reset();
  try {
    if (!read_rows()) {
      ++tree_;
      last_key_.clear();
    }
    if (tree_ < checked_trees.size()) {  // the writer keeps nine tenths of its time
      start_after(std::clamp(9 * (clock::now() - began), check_pause_min, check_pause_max));
    }
  } catch (const failure& failed) {
    if (failed.code() == errc::corrupt) {
      throw;
    }
    start_after(check_pause_max);
  } catch (const error& damage) {
    return damage;
  }
  return std::nullopt;
}

bool file_check::read_rows() {
  const checked_tree& tree = checked_trees.at(tree_);
  const std::string table = tree.table;
  const std::string key = tree.key;
  if (file_.number("SELECT count(*) FROM sqlite_schema WHERE name = '" + table + "'") == 0) {
    return false;
  }
  const std::string is_later = last_key_.empty() ? "1" : "(" + key + ") > (" + last_key_ + ")";
  statement query =
      file_.prepare("SELECT " + std::string(tree.columns) + ", " + is_later + ", " + key +
                    " FROM " + table + " WHERE " + is_later + " ORDER BY " + key);
  std::size_t bytes = 0;
  for (execution row = query.bind(); row.step();) {
    if (row.number(5) == 0) {  // the check would never end
      throw failure(errc::corrupt,
                    file_.path() + ": the table " + table + " has rows that are not in order",
                    true);
    }
    if (tree.checksum) {
      (void)checked_content(
          {*tree.checksum, row.number(2), static_cast<std::uint64_t>(row.number(3)),
           name_of_bytes(row.bytes(4))},
          row);
    }
    bytes += check_row_bytes + row.bytes(0).size();
    if (bytes >= check_step_bytes) {
      last_key_ = row.literals_from(6);
      return true;
    }
  }
  return false;
}

}  // namespace casty::sqlite
