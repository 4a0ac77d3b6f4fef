/// @file
/// Stores the ids of entities that start again after a move without waiting for a message.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "casty/actor.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::sharding {

struct add_entity {
  std::string id;
  casty::reply_to<std::vector<std::string>> reply_to;  // the id, when it is stored
};
struct remove_entity {
  std::string id;
  casty::reply_to<std::vector<std::string>> reply_to;  // the id, when it is removed
};
struct get_entities {
  casty::reply_to<std::vector<std::string>> reply_to;
};
struct entity_list : protocol<add_entity, remove_entity, get_entities> {};

/// An actor that keeps the list in a journal.
///
/// @param name  Of the list in the journal.
[[nodiscard]] behavior<entity_list> stored_entity_list(const std::string& name,
                                                       const journal& journal);

struct list_request {
  enum kind_of_request : std::uint8_t { all, addition, removal };

  kind_of_request kind = all;
  std::string id = {};     // of the entity
  std::uint64_t list = 0;  // counts the lists that were opened
};

}  // namespace casty::sharding
