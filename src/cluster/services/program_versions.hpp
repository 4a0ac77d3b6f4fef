/// @file
/// Finds the newest version of the program among members, for a failover.
#pragma once

#include <string_view>
#include <vector>

#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

/// Versions such as `1.4.2` and `v2.0-rc1` compare by their numbers, and a pre-release comes before
/// its release. If one has another form, the newest is the version whose oldest member is youngest.
///
/// @param members  Not empty.
/// @returns        A text in `state`.
[[nodiscard]] std::string_view newest_version(const cluster_state& state,
                                              const std::vector<member_id>& members);

}  // namespace casty::cluster
