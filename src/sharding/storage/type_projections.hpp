/// @file
/// The projections of one type on this node: their definitions, and the progress of their actors.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "casty/sharding/projection.hpp"
#include "cluster/services/node_journals.hpp"
#include "runtime/system/own_actors.hpp"

namespace casty::sharding {

struct projection_definition {
  std::string name;
  detail::projection_factory factory;
  std::shared_ptr<detail::thread_pool> pool;  // null: the handlers do not block
};

/// The only message of a projection's actor.
struct projection_call {
  bool is_last = false;  // the actor saves its offset, and stops
};

struct projection_progress {
  detail::actor_handle actor = {};
  bool awaits_write = false;
  std::optional<duration> behind_since = {};
  std::string problem = {};
};

/// @thread  Any.
class type_projections {
 public:
  /// True for the first one.
  [[nodiscard]] bool add(projection_definition definition);
  [[nodiscard]] std::vector<projection_definition> definitions() const;

  /// Calls `change(projection_progress&)` with the lock.
  template <class Change>
  void update(std::uint32_t part, const std::string& name, const Change& change) {
    const std::lock_guard lock(mutex_);
    change(running_[{part, name}]);
  }
  void forget(std::uint32_t part, const std::string& name);
  /// Sends a message to the actors of a part that await a write.
  void wake(std::uint32_t part);
  /// The worst progress of each projection.
  [[nodiscard]] cluster::projection_record report(std::uint32_t parts, duration now) const;

 private:
  mutable std::mutex mutex_;
  std::vector<projection_definition> definitions_;
  std::map<std::pair<std::uint32_t, std::string>, projection_progress> running_;
};

class type_storage;

/// Spawns the actor that publishes changes of the report. So a blocked handler shows as a lag.
void spawn_projection_reporter(actor_system& system, std::shared_ptr<type_storage> type);

}  // namespace casty::sharding
