/// @file
/// For tests that count the events of a recovery.
#pragma once

#include <string>

#include "casty/persistence/journal.hpp"
#include "casty/runtime/system.hpp"
#include "runtime/services/system_services.hpp"

namespace support {

/// Makes the system behave as if it had already compared its eight snapshots with their events.
template <class State>
void use_up_samples(casty::actor_system& system, const std::string& prefix) {
  const std::string key = "sample " + std::string(casty::wire::label_of<State>.name) + ' ' + prefix;
  casty::detail::services_of(system)->measures.snapshot_checks.change(
      [&key](auto& counts) { counts[key] = 8; });
}

}  // namespace support
