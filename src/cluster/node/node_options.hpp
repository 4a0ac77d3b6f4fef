/// @file
/// Checks the options of a node or a client.
#pragma once

#include "casty/cluster/client.hpp"

namespace casty::cluster {

/// False for a node that only does remoting at its start.
[[nodiscard]] bool is_member(const cluster_options& options);

/// @throws  `casty::error` with bad_argument, like the next function.
void check_options(const cluster_options& options);
/// The options of the node below a client.
[[nodiscard]] cluster_options node_options_of(const client_options& options);

}  // namespace casty::cluster
