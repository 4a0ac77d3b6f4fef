/// @file
/// Actors ask and tell hosted entities, also on their own node, while disks and nodes fail.
#pragma once

#include <cstdint>

#include "casty/simulation.hpp"

namespace support {

/// Checks that each message is applied at most once, each acknowledged one exactly once, and that
/// no retry breaks the order of a sender.
[[nodiscard]] casty::simulation::report run_direct_asks(std::uint64_t seed);

}  // namespace support
