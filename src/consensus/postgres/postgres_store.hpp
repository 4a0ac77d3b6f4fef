/// @file
/// The store of the agreed log in PostgreSQL. See cluster.sql for its tables.
///
/// Each request is one message, and leaves no state in the session. So a pooler may be in between,
/// and a suspended node holds no lock.
#pragma once

#include <memory>
#include <string>

#include "consensus/log_store.hpp"

namespace casty::consensus {

/// Connects, creates missing tables, and checks the rights of the role.
///
/// @throws  `casty::error` with bad_argument or unavailable.
[[nodiscard]] std::unique_ptr<store_client> connect_to_postgres(const std::string& conninfo,
                                                                const std::string& cluster);

}  // namespace casty::consensus
