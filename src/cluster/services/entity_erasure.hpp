/// @file
/// Erases an entity, for the program `casty`. The folder archive implements it.
#pragma once

#include <functional>
#include <string>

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

}  // namespace casty::cluster
