/// @file
/// Routing threads: workers that run the network, shard actors and replicators, but no handlers of
/// the program. So a node keeps routing, refusing and replicating while a handler blocks.
///
/// They start with the first sharded type, in addition to the configured workers. A system on
/// another platform, such as a simulated node, has none, and spreads these actors over its workers.
#pragma once

#include "runtime/scheduler/worker_pool.hpp"

namespace casty::detail {

/// The worker on which a replicator, or another actor that serves all shards, starts.
[[nodiscard]] worker& home_beside_network(worker_pool& pool);
/// The worker on which the next shard actor starts.
[[nodiscard]] worker& home_for_shard(worker_pool& pool);
/// The worker on which the proxy of a remote actor starts.
[[nodiscard]] worker& home_for_proxy(worker_pool& pool) noexcept;
/// The worker for the next entity, or another child that must not run on a routing thread. Workers
/// take turns, but a worker that is behind passes its turn to the least delayed worker.
[[nodiscard]] worker& home_for_entity(worker_pool& pool) noexcept;
/// The inbox of the worker whose delay a new entity of this shard actor must expect.
///
/// @thread  The shard actor's.
[[nodiscard]] worker_inbox* expected_home_of_entity(const cell* shard_actor) noexcept;
/// Whether this worker polls the I/O driver, if the system has a driver.
[[nodiscard]] inline bool polls_network(const worker& own) noexcept {
  return own.number == pool_of(own.system).polling_worker.load(std::memory_order_relaxed);
}

}  // namespace casty::detail
