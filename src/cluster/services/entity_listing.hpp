/// @file
/// Lists the ids of entities, for `sharded_ref::ids` and for the program `casty`. The folder
/// archive implements it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "casty/cluster/detail/shard_directory.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::cluster {

using listing_callback = std::function<void(const journal_status& status,
                                            std::vector<std::string> ids, std::string next_cursor)>;

/// Returns at once. Calls `done` once, from any thread, with up to 1,000 ids, unless the node
/// terminates. The node need not use the type.
///
/// @param cursor  Empty at the beginning, like `next_cursor` at the end. Otherwise it consists of
///                letters, digits and hyphens, and is valid on each member.
/// @thread        Any, if the node is a member or tries to become one.
void start_listing(clustered_actor_system& node, std::string type, std::string cursor,
                   listing_callback done);

}  // namespace casty::cluster
