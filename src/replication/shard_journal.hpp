/// @file
/// The journal of the entities of a replicated shard. It passes their calls to the replicator.
#pragma once

#include <cstdint>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/journal.hpp"
#include "replication/replicator_messages.hpp"

namespace casty::replication {

/// @param token  Has the epoch of calls without a writer, and outlives the journal's use.
[[nodiscard]] journal shard_journal(const replicator_ref& to, std::uint32_t shard,
                                    const detail::fencing_token& token);

}  // namespace casty::replication
