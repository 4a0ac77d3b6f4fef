/// @file
/// The location of a journal, as given by `--journal`.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "casty/persistence/journal.hpp"

namespace ledger {

enum class journal_kind { memory, sqlite, postgres };

struct journal_place {
  journal_kind kind = journal_kind::memory;
  std::string where = {};  // a file, the folder of a cluster, or a connection string of libpq

  [[nodiscard]] bool lasts() const noexcept { return kind != journal_kind::memory; }
  /// For messages to the user. Does not contain passwords.
  [[nodiscard]] std::string name() const;
};

/// Parses `memory`, `sqlite:PATH` or `postgres:CONNINFO`. Returns nothing for any other text.
[[nodiscard]] std::optional<journal_place> journal_place_of(std::string_view text);

/// The journal next to the input file.
[[nodiscard]] journal_place default_journal(const std::string& input);

/// The folder of `--nodes` next to the input file.
[[nodiscard]] journal_place default_cluster_journal(const std::string& input);
/// The default journal that an earlier run has written. If there are both, the one of a single
/// process.
[[nodiscard]] journal_place existing_journal(const std::string& input);

/// The path of the table of balances: next to the journal if the user has named a file or a folder,
/// otherwise next to the input.
[[nodiscard]] std::string table_place(const std::string& input, const journal_place& journal);

/// Additional files that SQLite creates next to a database.
[[nodiscard]] std::vector<std::string> files_beside(const std::string& sqlite_file);

/// Appends the first number with which the path does not exist.
[[nodiscard]] std::string free_name_like(const std::string& path);

/// Opens or creates the journal, for this process alone.
///
/// @param fresh  Renames an existing journal to a numbered name, and creates a new one.
/// @throws       file_error, casty::error: another process uses the journal, it does not belong to
///               casty, it cannot be read or written, it is damaged, or it is replicated.
[[nodiscard]] casty::journal open_journal(const journal_place& place, bool fresh);

/// Opens the journal of a node: a database that all nodes use, or the file for this node's copies.
///
/// @throws  file_error, also for a journal in memory, and for the file of a single process.
[[nodiscard]] casty::journal share_journal(const journal_place& place);

/// Opens an existing journal.
[[nodiscard]] casty::journal find_journal(const journal_place& place);

}  // namespace ledger
