/// @file
/// Whether a program is alive, and whether it should get traffic.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <shared_mutex>
#include <string>
#include <utility>
#include <vector>

#include "observe/node_source.hpp"
#include "runtime/scheduler/worker_pool.hpp"

namespace casty::observe {

/// Nothing if the system is alive. Only a stuck worker counts: if a lost majority or a journal did,
/// a supervisor would restart all nodes at once.
[[nodiscard]] std::optional<finding> death_of(const detail::worker_pool& system, std::int64_t now);

/// The conditions that a program has stated, by the observer that it has used.
///
/// @thread  Any.
class readiness {
 public:
  void set_ready(const void* observer, bool is_ready);
  void add_condition(const void* observer, std::string name, std::function<bool()> holds);
  /// Waits until no condition is being checked.
  void forget(const void* observer);

  /// Nothing if the program is ready.
  ///
  /// @param node  Null without a cluster.
  [[nodiscard]] std::optional<finding> obstacle(const detail::system_services& system,
                                                const node_report* node) const;

  /// A caller has requested `/ready`, so a load balancer may depend on it.
  [[nodiscard]] bool is_probed() const noexcept { return is_probed_; }
  void note_probe() noexcept { is_probed_ = true; }

 private:
  struct statements {
    std::optional<bool> is_ready;
    std::vector<std::pair<std::string, std::function<bool()>>> conditions;
  };

  mutable std::shared_mutex mutex_;
  std::map<const void*, statements> by_observer_;
  std::atomic<bool> is_probed_ = false;
};

}  // namespace casty::observe
