/// @file
/// Erases an entity, for the program `casty`, and ends the subscriptions of erased entities. The
/// folder archive implements both.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "casty/actor.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::cluster {

/// See `entity_ref::erase`.
struct erasure_order {
  std::string type;
  std::string id;
  duration timeout;
  std::function<void(const journal_status& status, bool has_existed)> done;
};

/// Returns at once. Calls `done` once, from any thread, unless the node terminates.
///
/// @throws  `casty::error` with system_terminated.
/// @thread  Any.
void start_erasure(casty::detail::system_services* node, erasure_order order);

/// Erases nothing, and fails with conflict if a descendant of the entity still has data after some
/// seconds. Like `start_erasure`, but it does not throw.
void review_descendants(casty::detail::system_services* node, erasure_order order);

struct subscribers_order {
  std::string type;
  std::vector<std::string> ids;
  std::function<void(const journal_status& status)> done;
};

/// Removes the entities from the topics of all distributed data that a member runs. Like
/// `start_erasure`, but it makes only one attempt, and does not throw.
void end_subscriptions(casty::detail::system_services* node, subscribers_order order);

}  // namespace casty::cluster
