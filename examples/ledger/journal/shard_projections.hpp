/// @file
/// Reads the events of replicated accounts, with one projection and one offset for each shard.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "casty/actor.hpp"
#include "casty/persistence.hpp"

#include "ledger/journal/events.hpp"

namespace ledger {

/// For each shard, the position of the last event that was handled.
using shard_offsets = std::vector<std::uint64_t>;

/// Called one at a time, on threads that run actors. The events of an account keep their order, but
/// there is no order between shards.
struct account_event_handlers {
  std::function<void(const casty::event_position&, const events::Settled&)> settled;
  std::function<void(const casty::event_position&, const events::Refused&)> refused;
};

struct shard_projections {
  std::vector<casty::journal> shards;
  shard_offsets offsets = {};             ///< missing ones are 0
  std::uint64_t last_batch = UINT64_MAX;  ///< events of later batches are left for a later call
  account_event_handlers handlers;
  /// Called about once a second during long waits. May throw.
  std::function<void()> while_waiting = [] {};
};

/// Passes the events behind the offsets to the handlers, up to the end of each shard. No handler is
/// called after the function has returned or thrown.
///
/// @returns  The new offsets.
/// @throws   casty::error if a shard cannot be read.
/// @thread   One that does not run actors. The function blocks it.
[[nodiscard]] shard_offsets project_shards(casty::actor_system& system, shard_projections parts);

}  // namespace ledger
