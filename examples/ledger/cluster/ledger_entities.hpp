/// @file
/// The entities that all nodes of a cluster spawn: the accounts, and the log of the input.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "casty/cluster.hpp"

#include "ledger/cluster/sharded_account.hpp"
#include "ledger/journal/input_log.hpp"

namespace ledger {

/// The replication of a cluster whose nodes each have a journal file.
[[nodiscard]] casty::replication_options replication_for(const casty::cluster_options& node);

struct entity_parts {
  casty::journal journal;
  /// Empty if all nodes reach the same journal.
  std::optional<casty::replication_options> replication = {};
  bool is_in_database = false;
  std::atomic<std::uint64_t>* decided = nullptr;  ///< see `account_parts`
  /// Called on several threads, when an account starts on this node.
  std::function<void()> on_start = [] {};
};

struct ledger_entities {
  casty::sharded_ref<ShardedAccount> accounts;
  casty::actor_ref<InputLog> log;
  /// The events of the accounts, by shard. Empty without replication.
  std::vector<casty::journal> shards = {};
};

[[nodiscard]] ledger_entities spawn_entities(casty::clustered_actor_system& node,
                                             const entity_parts& parts);

}  // namespace ledger
