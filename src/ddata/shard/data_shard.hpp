/// @file
/// The data shard: the only entity of a shard of distributed data. It applies batches to its state
/// at once, and stores them while it takes further ones.
///
/// A reply leaves when all changes that the shard had applied before it are confirmed. Otherwise a
/// client could see a value that a failover takes back.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "casty/actor.hpp"
#include "casty/persistence/journal.hpp"
#include "cluster/services/node_services.hpp"

namespace casty::ddata {

class data_metrics;

/// The same for all data shards of an object on this node.
struct shard_settings {
  std::string type;
  std::uint32_t num_shards;
  casty::journal journal;
  bool is_replicated;
  bool is_in_memory;
  std::string entity_prefix;  // of the names in the journal
  const cluster::node_services* services;
  std::shared_ptr<data_metrics> metrics;
};

/// The behavior takes the messages of `data_protocol`.
[[nodiscard]] detail::behavior_base data_shard_behavior(
    std::shared_ptr<const shard_settings> settings, std::uint32_t number,
    std::uint32_t running_shards);

}  // namespace casty::ddata
