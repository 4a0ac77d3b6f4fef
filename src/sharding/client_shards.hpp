/// @file
/// The shard actors of a client, which only send to the owners.
#pragma once

#include <functional>
#include <string>

#include "casty/cluster/client.hpp"
#include "casty/sharding/client_types.hpp"
#include "casty/sharding/detail/shard_region.hpp"
#include "cluster/state/shard_table.hpp"

namespace casty::detail {

/// @throws  Like `node_of`.
[[nodiscard]] clustered_actor_system& node_behind(system_services* system);

/// Spawns them, unless they run.
///
/// @throws  `casty::error` with schema_mismatch if the definition has another protocol.
/// @thread  The network's.
[[nodiscard]] shard_actors open_client_shards(cluster_client& client, const std::string& name,
                                              const shard_protocol& protocol,
                                              const cluster::shard_definition& definition);

/// Like the function of client_types.hpp.
///
/// @param goes_on  See `cluster::type_lookup`.
void open_client_type(cluster_client& client, client_type_request request,
                      std::function<bool(const error& failure)> goes_on);

}  // namespace casty::detail
