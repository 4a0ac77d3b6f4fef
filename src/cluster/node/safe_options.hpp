/// @file
/// Applies the `safe_defaults` that change the options of a node.
#pragma once

#include "casty/cluster/options.hpp"
#include "remote/node_platform.hpp"

namespace casty::cluster {

/// It creates the default `data_dir` of a new node.
[[nodiscard]] cluster_options with_safe_defaults(cluster_options options, const safe_defaults& safe,
                                                 remote::node_platform& platform,
                                                 const logger& log);
/// The same outside of a simulation. A node whose file has another name keeps its folder.
[[nodiscard]] cluster_options with_safe_defaults_on_disk(cluster_options options,
                                                         const safe_defaults& safe,
                                                         remote::node_platform& platform,
                                                         const logger& log);

}  // namespace casty::cluster
