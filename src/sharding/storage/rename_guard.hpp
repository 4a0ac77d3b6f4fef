/// @file
/// Keeps a type that was renamed from beginning empty: see `safe_defaults::refuses_empty_start`.
///
/// A type that is new in its storage may be the new name of another one. Only `started` shows
/// whether the node still hosts the others, so that call fails. A note in the storage keeps the
/// type new until such a call has passed; otherwise a restart would accept it.
#pragma once

#include <string>

#include "casty/cluster/system.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::sharding {

/// Call it before the type opens its shards. With a database, it blocks for a few queries, and does
/// nothing if they fail, in an actor, or in a simulation.
void guard_against_renaming(clustered_actor_system& node, const std::string& type,
                            const journal& store);

}  // namespace casty::sharding
