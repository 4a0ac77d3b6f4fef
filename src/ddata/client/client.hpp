/// @file
/// The client: the actor that sends the operations of a node to the data shards, repeats batches,
/// and completes the futures.
#pragma once

#include <memory>

#include "casty/actor.hpp"
#include "casty/sharding/entity_ref.hpp"
#include "cluster/services/node_services.hpp"
#include "ddata/client/client_port.hpp"
#include "ddata/format/messages.hpp"

namespace casty::ddata {

class data_metrics;

struct client_settings {
  [[nodiscard]] entity_ref<data_protocol> entity_of(std::uint32_t shard) const;

  std::shared_ptr<client_port> port;
  detail::shard_actors shard_actors;
  const cluster::node_services* services;
  std::shared_ptr<data_metrics> metrics;
};

/// Spawns the client, and connects the port with it. The port closes when the client ends.
void spawn_client(actor_system& system, client_settings settings);

}  // namespace casty::ddata
