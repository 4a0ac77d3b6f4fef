/// @file
/// Samples which actors and messages take the time of the workers, and logs long handlers.
#pragma once

#include <cstdint>

#include "runtime/state/worker.hpp"

namespace casty::detail {

// For the thread that interrupts turns, which holds `sampler_mutex`. So a message costs no reading
// of the clock, and a handler that never returns is seen, too.

/// Adds the busy time of a worker since the last call to the actor that runs now.
void sample_worker(worker& sampled, std::int64_t now) noexcept;
void check_for_long_handler(worker& checked, std::int64_t now) noexcept;
void check_for_blocked_routing(worker& routing, std::int64_t now) noexcept;

}  // namespace casty::detail
