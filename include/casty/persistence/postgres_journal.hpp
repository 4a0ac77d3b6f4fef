/// @file
/// A journal in a PostgreSQL database. Available if casty was built with libpq.
#pragma once

#include <cstdint>
#include <string>

#include "casty/core/duration.hpp"
#include "casty/persistence/journal.hpp"

namespace casty {

struct postgres_options {
  /// Maximum number of operations in one transaction.
  std::uint32_t group_max = 1024;
  /// Opens the journal for this process alone. Opening fails if another process has opened the
  /// journal exclusively.
  ///
  /// If that process has just died, opening waits for up to 5 s, until the server has committed or
  /// dropped everything that the process had sent. After a lost connection, the journal ends its
  /// own former session on the server, which may still hold the lock.
  bool exclusive = false;
  /// Maximum time without a response, while a connection is being opened or a result is due. After
  /// it, pending operations fail with unavailable, and the connection is closed. For opening a
  /// connection, `connect_timeout` in the connection string takes precedence; libpq counts it in
  /// whole seconds, at least 2.
  duration timeout = duration::seconds(30);
};

/// Opens the journal in the schema `casty` of a PostgreSQL database, version 12 or later. Creates
/// the schema if it does not exist.
///
/// The journal uses one connection in pipeline mode. Events that entities persist during a commit
/// are combined in the next commit, with one round trip to the server. Several processes may share
/// the journal; if two of them write to the same entity, the second one gets a conflict.
///
/// If the connection is lost, pending operations fail with unavailable. The journal reconnects
/// after a delay that grows from 0.1 s to 1 s. Replies and the destructor do not wait for a server
/// that does not respond.
///
/// @param conninfo  Connection string of libpq: `host=/run/postgresql dbname=bank`, or a URI.
/// @throws          `casty::error` with unavailable if the server cannot be reached, or if a later
///                  version of casty has created the journal. With bad_argument if
///                  `options.timeout` is not positive, or if libpq cannot parse `conninfo`. Errors
///                  do not repeat passwords. `std::system_error` if a thread cannot be created.
[[nodiscard]] journal postgres_journal(const std::string& conninfo,
                                       const postgres_options& options = {});

}  // namespace casty
