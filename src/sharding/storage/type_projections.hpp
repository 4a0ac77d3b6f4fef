/// @file
/// The projections of one type on this node: their definitions, and the progress of their actors.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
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
  bool handles_erasures = false;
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
  void add(projection_definition definition);
  /// True for the first call.
  [[nodiscard]] bool needs_reporter() noexcept { return !has_reporter_.exchange(true); }
  [[nodiscard]] std::vector<projection_definition> definitions() const;
  /// @throws  `casty::error` with bad_argument if a projection would keep the results of an entity
  ///          that is erased.
  void check_erasure() const;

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

  /// Deletions of a part have waited for these projections since that time.
  void set_holders(std::uint32_t part, const std::vector<std::string>& names, duration since);
  [[nodiscard]] cluster::deletion_holds holds(duration now) const;
  /// Logs once for all parts.
  void log_retirement(const logger& log, const std::string& type, const std::string& name);

 private:
  std::atomic<bool> has_reporter_ = false;
  mutable std::mutex mutex_;
  std::vector<projection_definition> definitions_;
  std::map<std::pair<std::uint32_t, std::string>, projection_progress> running_;
  std::map<std::uint32_t, std::pair<std::vector<std::string>, duration>> holders_;
  std::set<std::string> logged_retirements_;
};

/// The problem of a projection without a handler for `entity_erased`, and its remedy.
[[nodiscard]] std::string text_of_overlooked_erasure(const std::string& projection);

class type_storage;

/// Spawns the actor that publishes changes of the report and of the holds, unless it runs already.
/// So a blocked handler shows as a lag.
void start_projection_reporter(std::shared_ptr<type_storage> type);

}  // namespace casty::sharding
