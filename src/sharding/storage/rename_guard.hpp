/// @file
/// Keeps a type that was renamed from beginning empty.
///
/// A type that is new in its journal may be the new name of another one. So it stores nothing until
/// this node has spawned all types that have data there. Other members do not count, because they
/// still use the former name during a rolling update. A note in the journal keeps the type new
/// until it has passed; otherwise a restart would accept it.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "casty/core/task.hpp"
#include "casty/persistence/journal.hpp"
#include "cluster/services/node_services.hpp"

namespace casty::sharding {

/// @thread  Any.
class rename_guard : public std::enable_shared_from_this<rename_guard> {
 public:
  rename_guard(detail::system_services& system, const cluster::node_services& services,
               std::string type);

  /// Call it before the type writes to the journal. With a database, it blocks for a few queries,
  /// and does nothing if they fail, in an actor, or in a simulation.
  void examine(const journal& store);
  /// The type has no claim in a database with these claims: see `claim_lister`.
  void examine_claims(const std::vector<std::string>& claims);

  [[nodiscard]] bool is_pending() const noexcept { return is_pending_; }
  /// Waits while the program may still spawn the other types. Fails if it has not.
  [[nodiscard]] task<journal_status> await_result(detail::cell* actor);

 private:
  void await_types(std::vector<std::string> types, std::function<void()> on_passed);
  [[nodiscard]] journal_status check();

  detail::system_services* system_;
  const cluster::node_services* services_;
  std::string type_;
  duration waits_until_;
  std::atomic<bool> is_pending_ = false;

  std::mutex mutex_;
  std::vector<std::string> awaited_;
  std::vector<std::function<void()>> on_passed_;
};

/// Whether an object of distributed data is new in the journal, while the object `other` has data
/// there. It blocks like `rename_guard::examine`.
[[nodiscard]] bool is_new_beside_data(detail::system_services& system, const journal& store,
                                      const std::string& name, const std::string& other);

}  // namespace casty::sharding
