/// @file
/// A journal in a PostgreSQL database. Available if casty was built with libpq.
#pragma once

#include <cstdint>
#include <optional>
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
  ///
  /// The lock needs a session, so it does not work behind a pooler in transaction mode.
  bool exclusive = false;
  /// Maximum time without a response, while a connection is being opened or a result is due. After
  /// it, pending operations fail with unavailable, and the connection is closed. For opening a
  /// connection, `connect_timeout` in the connection string takes precedence; libpq counts it in
  /// whole seconds, at least 2.
  duration timeout = duration::seconds(30);
  /// Lets several processes append at the same time. The database stores the choice for all its
  /// processes. Without a value, the stored choice stays, and is false in a new journal.
  std::optional<bool> concurrent_appends = {};
};

/// Opens the journal in the schema `casty` of a PostgreSQL database, version 12 or later. Creates
/// the schema if it does not exist, and upgrades the tables of an earlier release. If it cannot
/// upgrade them, the journal still reads, and its writes fail with unavailable and the remedy.
///
/// The journal uses one connection, also through a pooler. Events that entities persist during a
/// commit are combined in the next commit, with one round trip to the server. Several processes may
/// share the journal; if two of them write to the same entity, the second one gets a conflict.
///
/// Of several hosts, the journal chooses one that accepts writes. It replaces a connection that is
/// lost or read-only. While there is no other, operations fail with unavailable, and the journal
/// tries again after a delay that grows from 0.1 s to 1 s. The destructor waits at most 2 s for a
/// server that does not respond. See docs/postgresql.md.
///
/// @param conninfo  Connection string of libpq: `host=/run/postgresql dbname=bank`, or a URI.
/// @throws          `casty::error` with unavailable if the server cannot be reached, if the user
///                  may not read or create the journal, or if a later version of casty has created
///                  it. With bad_argument if `options.timeout` is not positive, if libpq cannot
///                  parse `conninfo`, or if `options.exclusive` meets a pooler in transaction mode.
///                  Errors do not repeat passwords. `std::system_error` if a thread cannot be
///                  created. A shared casty-core loads libpq in the first call, and throws
///                  bad_argument if libpq is missing or too old.
[[nodiscard]] journal postgres_journal(const std::string& conninfo,
                                       const postgres_options& options = {});

}  // namespace casty
