#include "ledger/journal/place.hpp"

#include <filesystem>
#include <memory>
#include <system_error>

#include <sqlite3.h>

#include "casty/persistence/sqlite_journal.hpp"

#include "ledger/bytes.hpp"
#include "ledger/journal/node_files.hpp"
#include "ledger/journal/postgres_place.hpp"
#include "ledger/output_file.hpp"

namespace ledger {

namespace {

namespace fs = std::filesystem;

bool is_there(const std::string& path) {
  std::error_code failed;
  const bool exists = fs::exists(path, failed);
  if (failed) {
    throw file_error(path + ": " + failed.message());
  }
  return exists;
}

// False also if the file cannot be read. casty reports the reason when it opens the file.
bool has_row(const std::string& path, const char* query) {
  sqlite3* opened = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &opened, SQLITE_OPEN_READWRITE, nullptr);
  const std::unique_ptr<sqlite3, decltype(&sqlite3_close)> held(opened, &sqlite3_close);
  const auto stop_at_row = [](void*, int, char**, char**) { return 1; };
  return code == SQLITE_OK &&
         sqlite3_exec(opened, query, stop_at_row, nullptr, nullptr) == SQLITE_ABORT;
}

// A single process would see an empty journal, and would settle all lines again.
void refuse_replicated(const std::string& path) {
  if (const unsigned nodes = nodes_in(path); nodes != 0) {
    throw file_error(path + " is the journal of a cluster; add --nodes " + std::to_string(nodes));
  }
  if (has_row(path, "SELECT 1 FROM sqlite_schema WHERE name LIKE 'stream_%'")) {
    throw file_error(path + " belongs to one node of a cluster; name a folder with the files of " +
                     "all nodes, such as node-1-of-3.sqlite");
  }
}

// Renames an existing journal.
//
// First casty opens the file. This ensures that it is a journal, that no other process uses it, and
// that closing it merges the log into the file. Then the file stays locked until it has its new
// name. The log is removed, because it would keep the old name.
void put_aside(const std::string& path) {
  (void)casty::sqlite_journal(path);
  sqlite3* opened = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &opened, SQLITE_OPEN_READWRITE, nullptr);
  const std::unique_ptr<sqlite3, decltype(&sqlite3_close)> held(opened, &sqlite3_close);
  if (code != SQLITE_OK || sqlite3_exec(opened, "PRAGMA journal_mode = DELETE; BEGIN EXCLUSIVE",
                                        nullptr, nullptr, nullptr) != SQLITE_OK) {
    throw file_error("cannot rename " + path + ": " + sqlite3_errmsg(opened));
  }
  std::error_code failed;
  fs::rename(path, free_name_like(path), failed);
  if (failed) {
    throw file_error("cannot rename " + path + ": " + failed.message());
  }
}

}  // namespace

std::string journal_place::name() const {
  switch (kind) {
    case journal_kind::memory:
      return "memory";
    case journal_kind::sqlite:
      return where;
    case journal_kind::postgres:
      return "postgres:" + without_passwords(where);
  }
  return {};
}

std::optional<journal_place> journal_place_of(std::string_view text) {
  if (text == "memory") {
    return journal_place{};
  }
  for (const auto& [prefix, kind] :
       {std::pair(std::string_view("sqlite:"), journal_kind::sqlite),
        std::pair(std::string_view("postgres:"), journal_kind::postgres)}) {
    if (text.starts_with(prefix) && text.size() > prefix.size()) {
      text.remove_prefix(prefix.size());
      // The names of other files begin with that of a folder.
      while (kind == journal_kind::sqlite && text.size() > 1 && text.ends_with('/')) {
        text.remove_suffix(1);
      }
      return journal_place{kind, std::string(text)};
    }
  }
  return std::nullopt;
}

journal_place default_journal(const std::string& input) {
  return {journal_kind::sqlite, input + ".journal.sqlite"};
}

journal_place default_cluster_journal(const std::string& input) {
  return {journal_kind::sqlite, input + ".journal.nodes"};
}

journal_place existing_journal(const std::string& input) {
  const journal_place single = default_journal(input);
  const journal_place cluster = default_cluster_journal(input);
  return !is_there(single.where) && is_there(cluster.where) ? cluster : single;
}

std::string table_place(const std::string& input, const journal_place& journal) {
  const std::string where = place_of(journal.where);
  const bool is_elsewhere = journal.kind == journal_kind::sqlite &&
                            where != place_of(default_journal(input).where) &&
                            where != place_of(default_cluster_journal(input).where);
  return (is_elsewhere ? journal.where : input) + ".accounts.sqlite";
}

std::vector<std::string> files_beside(const std::string& sqlite_file) {
  return {sqlite_file + "-wal", sqlite_file + "-shm", sqlite_file + "-journal"};
}

std::string free_name_like(const std::string& path) {
  std::string aside;
  for (int number = 1; aside.empty() || is_there(aside); ++number) {
    aside = path + "." + std::to_string(number);
  }
  return aside;
}

casty::journal open_journal(const journal_place& place, bool fresh) {
  switch (place.kind) {
    case journal_kind::memory:
      break;
    case journal_kind::sqlite:
      refuse_replicated(place.where);
      if (fresh && is_there(place.where)) {
        put_aside(place.where);
      }
      return casty::sqlite_journal(place.where);
    case journal_kind::postgres:
      return open_postgres(place.where, fresh);
  }
  return casty::in_memory_journal();
}

casty::journal share_journal(const journal_place& place) {
  switch (place.kind) {
    case journal_kind::memory:
      break;
    case journal_kind::sqlite:
      if (has_row(place.where, "SELECT 1 FROM entities WHERE name = 'input'")) {
        throw file_error(place.where + " is the journal of a single process; give the node a " +
                         "file of its own");
      }
      return casty::sqlite_journal(place.where);
    case journal_kind::postgres:
      return share_postgres(place.where);
  }
  throw file_error("the nodes of a cluster need the journal sqlite:PATH or postgres:CONNINFO");
}

casty::journal find_journal(const journal_place& place) {
  switch (place.kind) {
    case journal_kind::memory:
      throw file_error("a journal in memory is gone with its run");
    case journal_kind::sqlite:
      if (!is_there(place.where)) {
        throw file_error("there is no journal at " + place.where);
      }
      break;
    case journal_kind::postgres:
      return find_postgres(place.where);
  }
  return open_journal(place, false);
}

}  // namespace ledger
