/// @file
/// `member_id`: names one incarnation of a node in its cluster.
#pragma once

#include <cstdint>

namespace casty::cluster {

/// The index of the command that admitted the member, so it is never used again. The founders have
/// the numbers from 1.
using member_id = std::uint64_t;

}  // namespace casty::cluster
