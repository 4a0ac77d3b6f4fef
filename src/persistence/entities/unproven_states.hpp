/// @file
/// The log entries about a state that may not survive a snapshot: see `wire::proven`.
#pragma once

#include <string_view>

#include "casty/persistence/detail/entity_base.hpp"

namespace casty::detail {

/// Logs that such a state gets no default snapshots. Each system logs it once for each type.
void log_unproven_state(system_services& system, const entity_base& entity, std::string_view id);

}  // namespace casty::detail
