/// @file
/// The findings that `casty top` would show for one node.
#pragma once

#include <string_view>

#include "observe/findings.hpp"
#include "runtime/services/system_services.hpp"

namespace support {

/// Its text is empty if the node has no such finding.
inline casty::observe::finding finding_of(casty::actor_system& node, std::string_view kind) {
  casty::detail::worker_pool& pool = casty::detail::pool_of(*casty::detail::services_of(node));
  for (const casty::observe::finding& each : casty::observe::finder().findings_of(pool, {}, 0)) {
    if (each.kind == kind) {
      return each;
    }
  }
  return {};
}

}  // namespace support
