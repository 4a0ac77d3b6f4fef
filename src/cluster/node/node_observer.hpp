/// @file
/// The observer that each node has: serves the program `casty`, and HTTP if that is configured.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "cluster/node/node_membership.hpp"

namespace casty::observe {
class http_server;
class station;
}  // namespace casty::observe

namespace casty::cluster {

/// @thread  Destroy it while the network still runs, or before it has started.
class node_observer {
 public:
  struct parts {
    actor_system& system;
    net::transport& transport;
    remote::node& node;
    node_membership& membership;
    const std::atomic<bool>& has_cluster;
  };

  /// @throws  `casty::error` if `[observe]` of the configuration cannot be used.
  node_observer(const parts& observed, const std::string& address);
  node_observer(const node_observer&) = delete;
  node_observer& operator=(const node_observer&) = delete;
  ~node_observer();

 private:
  class source;

  std::shared_ptr<observe::station> station_;
  std::shared_ptr<observe::http_server> http_;
  std::shared_ptr<source> source_;
};

}  // namespace casty::cluster
