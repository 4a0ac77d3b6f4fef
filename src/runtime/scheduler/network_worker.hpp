/// @file
/// Routing workers: they run shard actors, proxies and replicators, but no handlers of the program.
/// So a node keeps routing, refusing and replicating while a handler blocks. Each has a thread, but
/// other workers usually run it themselves: see runtime/messaging/borrowing.hpp.
///
/// They start with the first sharded type, in addition to the configured workers. A system on a
/// platform of the program has none, and spreads these actors over its workers.
#pragma once

#include <cstddef>

#include "runtime/scheduler/worker_pool.hpp"

namespace casty::detail {

/// From this number of workers on, a node needs its cores more than it gains from a single thread.
inline constexpr std::size_t many_workers = 4;

/// The number of routing workers for so many ordinary workers.
[[nodiscard]] std::size_t routing_threads_for(std::size_t workers) noexcept;
/// The worker on which a replicator, or another actor that serves all shards, starts.
[[nodiscard]] worker& home_beside_network(worker_pool& pool);
/// The worker on which the next shard actor starts.
[[nodiscard]] worker& home_for_shard(worker_pool& pool);
/// The worker on which the proxy of a remote actor starts.
[[nodiscard]] worker& home_for_proxy(worker_pool& pool) noexcept;
/// The worker for the next entity, or another child that must not run on a routing thread. Workers
/// take turns, but a worker that is behind passes its turn to the least delayed worker.
[[nodiscard]] worker& home_for_entity(worker_pool& pool) noexcept;
/// The same for an entity whose events go to a replicator. On a small node, it is the first worker,
/// unless that one is behind. Entities on two workers would split each batch of the replicator.
[[nodiscard]] worker& home_for_replicated_entity(worker_pool& pool) noexcept;
/// The inbox of the worker whose delay a new entity of this shard actor must expect.
///
/// @thread  The shard actor's.
[[nodiscard]] worker_inbox* expected_home_of_entity(const cell* shard_actor) noexcept;
/// Whether this worker polls the I/O driver, if the system has a driver.
[[nodiscard]] inline bool polls_network(const worker& own) noexcept {
  return own.number == pool_of(own.system).polling_worker.load(std::memory_order_relaxed);
}

}  // namespace casty::detail
