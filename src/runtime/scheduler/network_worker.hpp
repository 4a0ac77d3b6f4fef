/// @file
/// Keeps the commands of entities together, on the worker that runs the network.
///
/// One read brings a batch of commands, and one commit ends a batch of writes. A second worker
/// splits each batch, so the node writes twice to each peer, and commits twice. That costs more
/// than the worker gains, until the first one is busy. See `bench/run service`.
#pragma once

#include "runtime/scheduler/worker_pool.hpp"

namespace casty::detail {

/// The worker on which a replicator, or another actor that serves all shards, starts.
[[nodiscard]] worker& home_beside_network(worker_pool& pool) noexcept;
/// The worker on which the next shard actor starts, and so its entities.
[[nodiscard]] worker& home_for_shard(worker_pool& pool) noexcept;
/// Whether this is the worker that a large machine spares for replicators. They do not follow their
/// messages to the network's worker, which would become the limit of the node.
[[nodiscard]] bool runs_replicators(const worker& own) noexcept;
/// Whether this worker ignores requests for work. Actors still leave it after a long turn.
///
/// @thread  The worker's.
[[nodiscard]] bool keeps_actors(const worker& giver) noexcept;

}  // namespace casty::detail
