/// @file
/// Recognizes a peer of release 0.7. No other code depends on the version of the protocol.
#pragma once

#include "net/peer/handshake.hpp"

namespace casty::net {

[[nodiscard]] inline bool runs_previous_release(const authenticated_peer& peer) noexcept {
  return peer.version < version_max;
}

}  // namespace casty::net
