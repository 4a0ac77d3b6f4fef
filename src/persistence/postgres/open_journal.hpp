/// @file
/// Opens the journal of `cluster_options::storage` in PostgreSQL.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "casty/persistence/journal.hpp"
#include "persistence/journal_identity.hpp"

namespace casty::postgres {

/// The node's part in the opening of its storage, and what it learns.
struct storage_opening {
  /// Runs before anything is created, and throws to refuse the database. Returns the identity for a
  /// journal that has none.
  std::function<std::uint64_t(const detail::found_journal&)> check =
      [](const detail::found_journal& /*found*/) { return detail::new_journal_identity(); };

  std::uint64_t identity = 0;  // 0 if the journal has none, and cannot be written
  /// The server has a physical standby, but the commits of the journal wait for none.
  bool has_only_asynchronous_standbys = false;
};

/// Like `postgres_journal`, but a new journal gets `concurrent_appends`. An existing one keeps its
/// choice, because its projections may read from a standby.
[[nodiscard]] journal open_storage(const std::string& conninfo, storage_opening& opening);

// The next functions load libpq, but do not connect. They throw `casty::error` with
// bad_argument if libpq is missing, or refuses a connection string.

/// A connection string with only the service, the hosts, the ports and the database. It includes
/// those that the environment sets.
[[nodiscard]] std::string name_of_database(const std::string& conninfo);
/// True if the name has both a database and a server, and no service can lead it elsewhere.
[[nodiscard]] bool is_complete_name(const std::string& name);
/// True if the two name the same database and service, and have a server in common.
[[nodiscard]] bool may_be_same_database(const std::string& one, const std::string& other);

}  // namespace casty::postgres
