/// @file
/// Stores the ids of entities that start again after a move without waiting for a message.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "casty/actor.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::sharding {

inline constexpr std::size_t edits_a_commit_max = 1000;

struct list_edit {
  std::string id;  // of the entity
  bool is_added = false;
};
/// Stores all edits in one commit.
struct edit_entities {
  std::vector<list_edit> edits;
  casty::reply_to<bool> reply_to;
};
struct get_entities {
  casty::reply_to<std::vector<std::string>> reply_to;
};
struct entity_list : protocol<edit_entities, get_entities> {};

/// An actor that keeps the list in a journal.
///
/// @param name  Of the list in the journal.
[[nodiscard]] behavior<entity_list> stored_entity_list(const std::string& name,
                                                       const journal& journal);

/// Applies a snapshot or an event of such a list.
///
/// @throws  `casty::error` with corrupt or schema_mismatch.
void replay_list(std::set<std::string>& listed, const stored_value& stored);
/// The event that adds an id.
[[nodiscard]] stored_value listing_event(const std::string& id);

}  // namespace casty::sharding
