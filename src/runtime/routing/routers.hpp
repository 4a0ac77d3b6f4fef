/// @file
/// The functions that connect routers with the receptionist, and with mailbox markers.
#pragma once

#include <vector>

#include "casty/runtime/receptionist.hpp"
#include "casty/runtime/routers.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

// Identifies an entry of a snapshot in a consistent hash. All routers compute the same value.
[[nodiscard]] std::uint64_t id_of(const snapshot* shown, std::uint32_t position) noexcept;

// Empty unless the actor is a router. Threads: the worker of the actor.
[[nodiscard]] std::vector<actor_handle> routees_of(cell* actor);

}  // namespace casty::detail
