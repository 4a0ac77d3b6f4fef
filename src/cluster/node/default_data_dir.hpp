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

}  // namespace casty::cluster
