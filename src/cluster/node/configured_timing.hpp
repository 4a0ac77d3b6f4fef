/// @file
/// Turns `[cluster.gossip]`, `[cluster.heartbeat]` and `[cluster.failure_detector]` into the times
/// of a node, and corrects values with which a cluster would not work.
#pragma once

#include <string_view>
#include <vector>

#include "casty/config/settings.hpp"
#include "cluster/state/cluster_timing.hpp"

namespace casty::cluster {

/// A key whose value the node does not use. The numbers have the unit of the key.
struct corrected_key {
  std::string_view key;
  double configured = 0;
  double used = 0;
  std::string_view reason;
};

struct configured_timing {
  cluster_timing timing = {};
  gossip_pace gossip = {};
  std::vector<corrected_key> corrections = {};
};

/// @param profile  The profile of the node. It provides each key that has the default of the file's
///                 profile, because a program can choose another profile than its file.
[[nodiscard]] configured_timing timing_of(const cluster_settings& file, cluster_profile profile,
                                          const agreed_log_settings& log = {});

}  // namespace casty::cluster
