/// @file
/// Converts members of the cluster state to the type that users see.
#pragma once

#include "casty/cluster/members.hpp"
#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

[[nodiscard]] inline cluster_member describe(const member& described) {
  static_assert(static_cast<int>(casty::member_status::up) == static_cast<int>(member_status::up));
  static_assert(static_cast<int>(casty::member_status::leaving) ==
                static_cast<int>(member_status::leaving));
  return {.id = described.id,
          .address = described.node.address,
          .roles = described.node.roles,
          .version = described.node.version,
          .status = static_cast<casty::member_status>(described.status),
          .is_reachable = described.is_reachable};
}

}  // namespace casty::cluster
