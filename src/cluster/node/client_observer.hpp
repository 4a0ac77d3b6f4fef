/// @file
/// The metrics and the readiness of a client, for `metrics_of` and for an observer of the program.
#pragma once

#include <memory>

#include "cluster/node/client_host.hpp"

namespace casty::cluster {

/// It has no thread and no socket.
///
/// @thread  Destroy it while the network still runs, or before it has started.
class client_observer {
 public:
  struct parts {
    net::transport& transport;
    remote::node& node;
    const client_host& host;
  };

  explicit client_observer(const parts& observed);
  client_observer(const client_observer&) = delete;
  client_observer& operator=(const client_observer&) = delete;
  ~client_observer();

 private:
  class source;

  std::shared_ptr<source> source_;
};

}  // namespace casty::cluster
