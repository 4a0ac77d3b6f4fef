/// @file
/// Which members can be reached, as far as this node can tell.
#pragma once

#include <set>

#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

/// The leader decides who is reachable. Without a leader, the agreed state is outdated, and only
/// the messages that this node gets are facts. A member that is in neither set is reachable.
struct member_contact {
  std::set<member_id> unreachable = {};
  std::set<member_id> unknown = {};
};

}  // namespace casty::cluster
