/// @file
/// Chooses `num_shards` from the code, the configuration, and data that exists.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "casty/cluster/system.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::sharding {

/// For a type whose option in the code has its default, `built_in`, while the configuration has
/// another number. A plain number does not show whether the program has set it. So `configured`
/// applies, with a warning, unless other members or the copies in `store` use `built_in`.
[[nodiscard]] std::uint32_t configured_num_shards(clustered_actor_system& node,
                                                  const std::string& type, std::uint32_t built_in,
                                                  std::uint32_t configured,
                                                  const std::optional<journal>& store);

}  // namespace casty::sharding
