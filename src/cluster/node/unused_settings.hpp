/// @file
/// Warns of settings in `casty.toml` that have no effect on a node.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "casty/cluster/options.hpp"
#include "casty/config/settings.hpp"
#include "cluster/services/node_shards.hpp"

namespace casty::cluster {

/// Warns of entries of `[actors]` that have keys for a type of entities, but apply to no type of
/// the cluster, while a type of this node has a similar name and no entry. Without that sign, the
/// entry may belong to a type that starts later.
///
/// @thread  The network's.
class unused_entries {
 public:
  unused_entries(logger log, net::transport& transport, node_shards& shards,
                 shared_configuration config);

 private:
  void check_later();
  void check(const std::vector<std::string>& types);

  logger log_;
  net::transport& transport_;
  node_shards& shards_;
  shared_configuration config_;
  std::vector<const named_actor_settings*> unused_;  // and not reported
  std::vector<std::string> types_;                   // of the cluster, at the last check
  std::unique_ptr<net::operation> timer_;
};

}  // namespace casty::cluster
