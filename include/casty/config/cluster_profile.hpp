/// @file
/// The profile of a cluster, which sets the time in which a failed member is replaced.
#pragma once

#include <cstdint>

namespace casty {

/// Sets the defaults of all times by which members watch each other.
enum class cluster_profile : std::uint8_t {
  standard,  ///< entities of a failed member reply again within 10 s
  fast,      ///< within 3 s; needs machines with idle cores, or members that are alive are replaced
};

}  // namespace casty
