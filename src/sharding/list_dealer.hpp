/// @file
/// Moves remembered entities to the lists of their new shards, after a change of `num_shards`.
///
/// One more list of the type has each number of shards whose lists may have entries. Shard 0 adds
/// the current number, moves the entries of each other number, and removes that number. The other
/// shards wait for that. Each step can be repeated after a failure.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "sharding/entity_list.hpp"

namespace casty::sharding {

struct list_place {
  std::string type;  // "SYSTEM/TYPE"
  std::uint32_t shard;
  std::uint32_t num_shards;

  /// Of the list in the journal.
  [[nodiscard]] std::string name() const {
    return type + ':' + std::to_string(shard) + " of " + std::to_string(num_shards);
  }
};

/// Returns a supervised `stored_entity_list` that has the token of the shard.
using list_factory = std::function<detail::behavior_base(const std::string& name)>;

/// Becomes the `stored_entity_list` of `place`, when that list has all entities of its shard.
[[nodiscard]] behavior<entity_list> dealt_entity_list(const list_place& place, const journal& store,
                                                      const list_factory& make_list);

}  // namespace casty::sharding
