/// @file
/// Reads the replicated journal of `ledger run --nodes`, after its nodes have ended.
#pragma once

#include <memory>
#include <string>

#include "ledger/signals.hpp"
#include "ledger/stored_journal.hpp"

namespace ledger {

/// Starts a cluster in this process, with one node for each file of the folder. Only a cluster can
/// determine which copy of a shard is the newest.
[[nodiscard]] std::unique_ptr<stored_journal> open_stored_cluster(const std::string& folder,
                                                                  signals& stopped);

}  // namespace ledger
