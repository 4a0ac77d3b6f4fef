/// @file
/// The `data_dir` that a node derives from its SQLite `storage`: the folder PATH.cluster.
#pragma once

#include <string>

#include "casty/cluster/options.hpp"

namespace casty::cluster {

/// Whether the node has a SQLite `storage`, and no other place for its agreed log.
[[nodiscard]] bool derives_data_dir(const cluster_options& options);

/// Creates the folder, and deletes an agreed log that the node has written at another address. That
/// log would make it wait for members that no longer exist.
///
/// @returns  Empty if the folder of the storage is missing, which the storage reports.
/// @throws   `casty::error` with unavailable, also if a running node uses the folder.
[[nodiscard]] std::string prepare_default_data_dir(const cluster_options& options,
                                                   const logger& log);

/// For a `data_dir` that the options name. A node without other seeds has no cluster to join, so
/// with the agreed log of another address, it would take the node there for a member.
///
/// @throws  `casty::error` with bad_argument.
void check_owner_of_data_dir(const cluster_options& options);
/// Call it when the node has created that folder.
void record_owner_of_data_dir(const cluster_options& options, const logger& log);

}  // namespace casty::cluster
