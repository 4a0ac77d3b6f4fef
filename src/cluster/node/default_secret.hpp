/// @file
/// The secret of nodes and clients whose options have no credentials: `~/.casty/secret`.
///
/// All users of a machine can connect to its loopback interface. Only the processes of one user can
/// read that file, so only they can join a cluster with default options, or be its clients.
#pragma once

#include "casty/cluster/client.hpp"
#include "casty/cluster/options.hpp"

namespace casty::cluster {

/// Creates the file at its first use. A node without seeds whose user has no home gets a random
/// secret.
///
/// @throws  `casty::error` with bad_argument for any other node without a home.
[[nodiscard]] cluster_options with_default_secret(cluster_options options);
/// @throws  Likewise.
[[nodiscard]] client_options with_default_secret(client_options options);

}  // namespace casty::cluster
