/// @file
/// Options of distributed data, and of its structures.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "casty/core/duration.hpp"
#include "casty/persistence/journal.hpp"
#include "casty/replication/options.hpp"  // IWYU pragma: export

namespace casty {

/// Options of `clustered_actor_system::distributed`. All nodes must use the same `num_shards` and
/// `role`, and the same kind of journal. `[actors.NAME]` in the configuration provides `num_shards`
/// and `replication` if they are not set here.
struct distributed_options {
  /// The name of the sharded type. Empty: "data", or "journaled-data" with a journal.
  std::string name = {};
  /// A SQLite file or memory keeps this node's copies. PostgreSQL, or a journal of your own, is
  /// shared by all nodes, and has no replicas. Empty: memory.
  std::optional<casty::journal> journal = {};
  /// From 1 to 4,096; it cannot change while data exists. Fewer shards give larger batches. A shard
  /// should stay below 64 MB.
  std::uint32_t num_shards = 16;
  /// As for entities, but with 2 replicas by default, and at least 1.
  replication_options replication = {};
  /// Only members with this role keep data; the others use it. Empty: all.
  std::string role = {};
};

struct structure_options {
  /// A map or set is spread over so many shards, or over all if there are fewer. With 1, its `size`
  /// and `destroy` are linearizable, too. All nodes must give the same number. Other structures are
  /// in one shard.
  std::uint32_t shards = 100;
  /// For each operation that does not wait for others. The default is longer than a failover.
  duration timeout = duration::seconds(15);
  /// The name under which this handle arrives at a barrier. Empty: the address of the node.
  std::string party = {};
};

}  // namespace casty
