#include "persistence/sqlite/file_replacement.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <set>
#include <system_error>
#include <variant>

#include "persistence/checksum.hpp"
#include "persistence/folders.hpp"
#include "persistence/sqlite/inbox_repair.hpp"
#include "persistence/sqlite/plain_tables.hpp"
#include "persistence/sqlite/stream_tables.hpp"
#include "persistence/sqlite/unfinished_file.hpp"

namespace casty::sqlite {

namespace {

namespace filesystem = std::filesystem;

// A disk that has damaged so many files needs an operator, and must not fill up with them.
constexpr unsigned kept_files_max = 3;

// Returns false if `read` has met damage. Other failures may pass, so they end the replacement.
template <class Read>
bool is_intact(const Read& read) {
  try {
    read();
  } catch (const error& failed) {
    if (failed.code() != errc::corrupt) {
      throw;
    }
    return false;
  }
  return true;
}

// SQLite may refuse the header or the schema, so this searches the bytes of the first page.
bool names_stream_tables(const std::string& path) {
  constexpr std::size_t page_bytes = 4096;
  std::string page(page_bytes, '\0');
  std::ifstream(path, std::ios::binary).read(page.data(), page_bytes);
  constexpr std::array tables = {"stream_catalog", "stream_inbox", "stream_entities",
                                 "stream_runs"};
  return std::ranges::count_if(
             tables, [&](const char* each) { return page.find(each) != std::string::npos; }) >= 3;
}

// Empty if it cannot be told.
std::optional<bool> has_plain_rows(database& file) {
  bool is_certain = true;
  bool has_rows = false;
  for (const std::string table : {"entities", "events", "snapshots"}) {
    const auto read = [&] {
      has_rows = has_rows || file.number("SELECT 1 FROM " + table + " NOT INDEXED LIMIT 1") != 0;
    };
    is_certain = is_intact(read) && is_certain;
  }
  return is_certain || has_rows ? std::optional(has_rows) : std::nullopt;
}

std::string unused_kept_path(const database& damaged, const std::string& damage) {
  for (unsigned number = 1; number <= kept_files_max; ++number) {
    const std::string path = damaged.real_path() + ".damaged-" + std::to_string(number);
    if (!detail::path_exists(path)) {
      return path;
    }
  }
  throw failure(errc::corrupt,
                damaged.path() + ": " + damage +
                    "; three files were damaged there before, so replace the disk",
                false);
}

// Copies the rows of one file to the same tables of another one, with their checksums.
class stream_copier {
 public:
  stream_copier(database& from, database& to) noexcept : from_(from), to_(to) {}

  // False if rows are missing. The other functions have the same result.
  bool copy_table(const std::string& table, const std::string& places,
                  const std::string& condition = "1") {
    return is_intact([&] {
      statement insert = to_.prepare("INSERT OR REPLACE INTO " + table + " VALUES" + places);
      statement query = from_.prepare("SELECT * FROM " + table + " WHERE " + condition);
      for (execution row = query.bind(); row.step();) {
        row.pass_to(insert);
      }
    });
  }

  bool copy_stream(std::int64_t stream) {
    const std::string of_stream = "stream = " + std::to_string(stream);
    const bool has_chunks = copy_chunks(stream);
    const bool has_entities = copy_table("stream_entities", "(?, ?, ?, ?)", of_stream);
    return copy_table("stream_runs", "(?, ?, ?, ?, ?)", of_stream) && has_entities && has_chunks;
  }

 private:
  // One by one, because `recover` may need the chunks behind a damaged page.
  bool copy_chunks(std::int64_t stream) {
    std::vector<std::int64_t> ends;
    bool has_all = is_intact([&] {
      statement keys = from_.prepare("SELECT last FROM stream_chunks WHERE stream = ?");
      for (execution row = keys.bind(stream); row.step();) {
        ends.push_back(row.number(0));
      }
    });
    if (ends.empty()) {
      return has_all;
    }
    statement insert = to_.prepare("INSERT OR REPLACE INTO stream_chunks VALUES(?, ?, ?, ?)");
    statement query = from_.prepare("SELECT * FROM stream_chunks WHERE stream = ? AND last = ?");
    for (const std::int64_t last : ends) {
      bool is_found = false;
      const auto copy = [&] {
        execution row = query.bind(stream, last);
        is_found = row.step();
        if (is_found) {
          row.pass_to(insert);
        }
      };
      has_all = is_intact(copy) && is_found && has_all;
    }
    return has_all;
  }

  database& from_;
  database& to_;
};

// Without the end of the log, the copies are older than the cluster believes. With new ids, they
// are outside of all in-sync sets. Returns the streams that may lack rows.
std::set<std::int64_t> carry_streams(database& damaged, database& made, const stream_limits& limits,
                                     bool has_whole_log) {
  stream_copier copier(damaged, made);
  made.execute("SAVEPOINT catalog; DELETE FROM stream_catalog");
  (void)copier.copy_table("stream_catalog", "(?, ?, ?)");
  std::unique_ptr<stream_catalog> catalog;
  std::vector<std::pair<std::int64_t, catalog_row>> rows;
  const auto read_catalog = [&] {
    catalog = std::make_unique<stream_catalog>(made);
    rows = catalog->read();
  };
  if (!is_intact(read_catalog)) {
    made.execute("ROLLBACK TO catalog; UPDATE predecessor SET has_lost_catalog = 1");
    return {};
  }
  (void)copier.copy_table("stream_inbox", "(?, ?, ?)");
  (void)copier.copy_table("index_sums", "(?, ?, ?)");
  std::set<std::int64_t> damaged_streams;
  if (!is_intact([&] { const stream_tables tables(made, limits); })) {
    damaged_streams = repair_inbox(damaged, made, catalog->head(), rows);
  }
  for (auto& [id, row] : rows) {
    if (auto* const store = std::get_if<store_row>(&row)) {
      if (!has_whole_log) {  // the temporary name is random
        store->id = detail::checksum(bytes_of_name(made.path()), store->id) | 1U;
        catalog->replace(id, row);
      }
    } else if ((std::holds_alternative<copy_row>(row) ||
                std::holds_alternative<history_row>(row)) &&
               !copier.copy_stream(id)) {
      damaged_streams.insert(id);
    }
  }
  catalog->write_head();
  return damaged_streams;
}

// The path names a complete file at each moment. A crash in between leaves the old one without its
// log, which the next opening notices.
void exchange_files(const std::string& path, const std::string& made, const std::string& kept) {
  std::error_code failed;
  filesystem::create_hard_link(path, kept, failed);
  if (failed) {
    filesystem::copy_file(path, kept, failed);
  }
  if (failed) {
    throw failure(errc::unavailable, kept + ": " + failed.message(), false);
  }
  if (filesystem::exists(path + "-wal", failed)) {
    filesystem::rename(path + "-wal", kept + "-wal", failed);
  }
  const auto sync = [&] { failed.assign(detail::sync_folder_of(path), std::generic_category()); };
  if (!failed) {
    sync();  // SQLite would apply the old log to the new file
  }
  if (!failed) {
    filesystem::rename(made, path, failed);
  }
  if (!failed) {
    sync();
  }
  if (failed) {
    throw failure(errc::unavailable, path + ": it cannot be replaced: " + failed.message(), true);
  }
}

}  // namespace

bool may_replace(database& damaged) noexcept {
  try {
    const std::string path = damaged.real_path();
    return !path.empty() && names_stream_tables(path) && has_plain_rows(damaged) != true;
  } catch (const std::exception&) {
    return false;
  }
}

replacement replace_file(database& damaged, const std::string& damage,
                         const stream_limits& limits) {
  replacement done{damage, unused_kept_path(damaged, damage)};
  std::error_code unknown;
  if (const std::uintmax_t bytes = filesystem::file_size(damaged.real_path(), unknown);
      !unknown && filesystem::space(damaged.real_path(), unknown).available < bytes) {
    throw failure(errc::full, damage + "; the disk lacks the space for a second file", false);
  }
  bool has_whole_log = false;
  (void)is_intact([&] { has_whole_log = problem_of_log(damaged).empty(); });
  bool may_have_plain_data = true;
  (void)is_intact([&] {
    may_have_plain_data = !has_whole_log || has_plain_rows(damaged) != false ||
                          predecessor_of(damaged).may_have_plain_data;
  });
  const unfinished_file temporary(done.kept_file + "-new");
  {
    database made(temporary.path(), nullptr);
    made.execute("PRAGMA auto_vacuum = INCREMENTAL; PRAGMA journal_mode = MEMORY");
    made.execute("PRAGMA synchronous = OFF");
    create_plain_tables(made);
    stream_catalog::create_in(made);
    index_sums::create_in(made);
    made.execute(
        "BEGIN; CREATE TABLE predecessor(kept_file TEXT, may_have_plain_data INTEGER, "
        "has_lost_catalog INTEGER)");
    made.prepare("INSERT INTO predecessor VALUES(?, ?, 0)")
        .bind(std::string_view(done.kept_file), std::int64_t{may_have_plain_data ? 1 : 0})
        .step();
    made.execute("CREATE TABLE damaged_streams(stream INTEGER PRIMARY KEY)");
    for (const std::int64_t each : carry_streams(damaged, made, limits, has_whole_log)) {
      made.prepare("INSERT INTO damaged_streams VALUES(?)").bind(each).step();
    }
    made.execute("COMMIT");
  }
  temporary.sync();
  damaged.keep_log_at_close();
  exchange_files(damaged.real_path(), temporary.path(), done.kept_file);
  return done;
}

predecessor predecessor_of(database& file) {
  if (!file.has_table("predecessor")) {
    return {};
  }
  const std::string kept_file = file.text("SELECT kept_file FROM predecessor");
  return {kept_file, file.number("SELECT may_have_plain_data FROM predecessor") != 0,
          file.number("SELECT has_lost_catalog FROM predecessor") != 0 &&
              !os::proves_absence(os::identity_of(kept_file.c_str()).error_number)};
}

std::vector<std::int64_t> incomplete_streams(database& file) {
  std::vector<std::int64_t> found;
  if (file.has_table("damaged_streams")) {
    statement query = file.prepare("SELECT stream FROM damaged_streams");
    for (execution row = query.bind(); row.step();) {
      found.push_back(row.number(0));
    }
  }
  return found;
}

bool accept_loss(const std::string& path) {
  if (!filesystem::is_regular_file(path)) {
    throw failure(errc::bad_argument, path + ": it is not a file", true);
  }
  database file(path, nullptr);
  file.keep_log_at_close();
  const bool has_lost_log = file.has_table("snapshots") && !problem_of_log(file).empty();
  if (has_lost_log) {
    if (const std::string log = file.real_path() + "-wal"; file.is_log_damaged()) {
      filesystem::copy_file(log, log + ".damaged", filesystem::copy_options::overwrite_existing);
    }
    file.empty_log();
    file.execute("PRAGMA user_version = 1");
  }
  const bool has_lost_plain_data =
      check_journal_file(file) && predecessor_of(file).may_have_plain_data;
  if (has_lost_plain_data) {
    file.execute("UPDATE predecessor SET may_have_plain_data = 0");
  }
  if (has_lost_log || has_lost_plain_data) {
    file.empty_log();
  }
  return has_lost_log || has_lost_plain_data;
}

}  // namespace casty::sqlite
