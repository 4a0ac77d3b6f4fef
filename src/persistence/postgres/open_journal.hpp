/// @file
/// Opens the journal of `cluster_options::storage` in PostgreSQL.
#pragma once

#include <string>

#include "casty/persistence/journal.hpp"

namespace casty::postgres {

/// Like `postgres_journal`, but a new journal gets `concurrent_appends`. An existing one keeps its
/// choice, because its projections may read from a standby.
[[nodiscard]] journal open_storage(const std::string& conninfo);

/// Whether the server has a physical standby, but its commits wait for none. False if the server
/// does not reply.
[[nodiscard]] bool has_only_asynchronous_standbys(const std::string& conninfo);

/// Loads libpq without connecting, so that a node reports its absence before it joins a cluster.
///
/// @throws  `casty::error` with bad_argument.
void require_libpq();

}  // namespace casty::postgres
