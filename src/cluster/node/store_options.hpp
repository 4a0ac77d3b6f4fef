/// @file
/// Checks the options of the agreed log, and connects to the store that they name.
#pragma once

#include <memory>

#include "casty/cluster/options.hpp"
#include "consensus/log_store.hpp"

namespace casty::cluster {

[[nodiscard]] inline bool has_store(const cluster_options& options) noexcept {
  return options.agreed_log.engine != agreed_log_engine::raft;
}

/// Refuses options that the engine needs and lacks, or would ignore.
///
/// @throws  `casty::error` with bad_argument.
void check_store_options(const cluster_options& options);

/// Null for the embedded Raft.
///
/// @throws  `casty::error` with bad_argument or unavailable.
[[nodiscard]] std::unique_ptr<consensus::store_client> connect_to_store(
    const cluster_options& options);

}  // namespace casty::cluster
