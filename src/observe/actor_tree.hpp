/// @file
/// Lists the actors below a path, and the entities of a type.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "observe/actor_survey.hpp"

namespace casty::observe {

/// The actors below `path`, down to `depth` levels, in JSON. Siblings that have nothing to show are
/// folded into one group.
///
/// @throws  `query_failure` if there is no such actor.
[[nodiscard]] std::string tree_json(detail::worker_pool& system, const std::string& path,
                                    std::uint64_t depth, const actor_survey& survey);

struct entity_search {
  std::string type;
  std::string id;                           // or its beginning
  std::optional<std::uint32_t> shard = {};  // if it is known; then the whole id must match
};
struct found_entities {
  std::vector<actor_row> rows;  // by id
  std::uint64_t count = 0;      // including those beyond the limit of rows
  bool is_complete = true;
};
/// Among the entities that run on this node.
[[nodiscard]] found_entities find_entities(detail::worker_pool& system, const entity_search& search,
                                           const actor_survey& survey);

}  // namespace casty::observe
