/// @file
/// The interface through which a client gets the definition of a type from its cluster.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "casty/core/error.hpp"
#include "cluster/state/copy_table.hpp"

namespace casty::cluster {

struct remote_type {
  shard_definition definition = {};
  std::optional<replication_rules> rules = {};  // nothing without replicas
};

/// One of both functions is called, on the network's thread. If the first one throws, the second
/// one gets the error. After unavailable, the first one is tried again until the lookup ends.
struct type_lookup {
  std::string name;
  std::function<void(const remote_type& found)> on_found;
  std::function<void(const error& failure)> on_failure;
  /// Called several times a second while the lookup waits. It returns false to end the lookup with
  /// this failure. Without it, the lookup ends after 15 s.
  std::function<bool(const error& failure)> goes_on = {};
};

/// @thread  Any.
class remote_types {
 public:
  /// The state of the client includes the type from then on.
  virtual void find(type_lookup lookup) = 0;

 protected:
  ~remote_types() = default;
};

}  // namespace casty::cluster
