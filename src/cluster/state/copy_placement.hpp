/// @file
/// The placement of copies: a pure function of the stores, so all nodes want the same ones.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/state/cluster_state.hpp"
#include "cluster/state/copy_table.hpp"

namespace casty::cluster {

/// The stores that can get new copies: those that are present, not leaving and not draining.
[[nodiscard]] std::vector<store_row> eligible_stores(const cluster_state& state,
                                                     const replicated_type& type);

/// All of `stores`, the most wanted first: by a hash of (store, type, shard), and first from
/// different zones. The first `replicas` + 1 are wanted.
///
/// The order does not depend on the order of `stores`, and is the same in all releases.
[[nodiscard]] std::vector<store_id> rank_stores(std::span<const store_row> stores,
                                                std::string_view type, std::uint32_t shard);

/// For each store that catches up, the number of shards that want a copy on it and have none there.
/// Shards without a present in-sync copy do not count.
[[nodiscard]] std::map<store_id, std::size_t> lacking_copies(const cluster_state& state,
                                                             const std::string& type);

}  // namespace casty::cluster
