/// @file
/// Messages pass through random chains of actors, pools and entities, while the nodes terminate.
#pragma once

#include <cstdint>

#include "casty/simulation.hpp"

namespace support {

/// Checks that each accepted message is handled, or is counted by a `terminate()` that returns
/// false, and that a termination with enough time loses nothing.
[[nodiscard]] casty::simulation::report run_accepted_work(std::uint64_t seed);

}  // namespace support
