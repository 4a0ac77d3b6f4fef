/// @file
/// Lists the ids of entities, for `sharded_ref::ids` and for the program `casty`. The folder
/// archive implements it.
#pragma once

#include <cstdint>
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

struct history_request {
  std::string type;
  std::string id;  // or the name in the journal
  std::uint64_t previous;
  /// Gets the name in the journal. The last event of the page is 0 if the type has no such entity.
  std::function<void(const std::string& entity, const event_page& page)> done;
};

/// Like `start_listing`, for a page of the events of an entity. The entity does not start.
void start_history(clustered_actor_system& node, history_request request);

}  // namespace casty::cluster
