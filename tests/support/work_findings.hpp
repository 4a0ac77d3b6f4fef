/// @file
/// The findings of all simulated nodes about pauses and erasures.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "observe/work_findings.hpp"
#include "runtime/services/system_services.hpp"
#include "support/simulated_members.hpp"

namespace support {

/// Joins the texts of all findings of this kind.
inline std::string work_findings(casty::simulation::cluster& c, std::string_view kind) {
  std::vector<casty::observe::finding> found;
  for (const unsigned node : nodes_up(c)) {
    const auto& system = *casty::detail::services_of(c[node].system());
    for (const auto& meter : casty::detail::living(system.measures.entity_types)) {
      casty::observe::add_work_findings(found, *meter, system.now().count());
    }
  }
  std::string text;
  for (const casty::observe::finding& each : found) {
    text += each.kind == kind ? each.text : "";
  }
  return text;
}

}  // namespace support
