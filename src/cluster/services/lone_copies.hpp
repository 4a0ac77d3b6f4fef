/// @file
/// `lone_copies`: warns of a replicated type that only this node hosts, in a larger cluster.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "casty/cluster/detail/shard_directory.hpp"
#include "casty/runtime/log.hpp"
#include "cluster/state/cluster_state.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// The floor of the copies counts the hosts of a type, so it does not protect a type that the other
/// members lack. A type that has lost its other hosts has its own reports.
///
/// @thread  The network's.
class lone_copies {
 public:
  lone_copies(logger log, net::transport& transport) noexcept
      : log_(std::move(log)), transport_(&transport) {}

  /// Call it for each type of this node, after each change of the state.
  void update(const cluster_state& state, member_id self,
              const casty::detail::shard_type_options& type);
  void clear() noexcept { types_.clear(); }
  /// True once the warning is logged, until the type has another host.
  [[nodiscard]] bool has_one_copy(const std::string& type) const {
    return types_.contains(type) && types_.at(type).is_reported;
  }

 private:
  struct lone_type {
    std::unique_ptr<net::operation> timer = {};
    bool is_reported = false;
  };

  logger log_;
  net::transport* transport_;
  std::map<std::string, lone_type> types_;
};

}  // namespace casty::cluster
