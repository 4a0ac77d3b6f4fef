/// @file
/// Markers in mailboxes: a sender can limit its own waiting messages, whatever the mailbox is.
#pragma once

#include <cstdint>
#include <functional>

#include "casty/core/detail/envelope.hpp"

namespace casty::detail {

/// Sends a message that a full mailbox accepts, too. The sender must set a limit with markers.
inline void post_past_bound(envelope* message) noexcept {
  message->flags = envelope::passes_bound;
  post(message);
}

/// @param failures  How often a supervised actor has failed so far. Its mailbox outlasts a failure,
///                  so only the difference between two markers shows a message without effect.
using marker_handler = std::function<void(std::uint32_t failures)>;

/// Calls `reached`, on any thread, when a local actor has handled the earlier messages of this
/// sender. If the actor stops first, `reached` is only destroyed. It must not throw.
/// A router has handled them when each of its local routees has done so, or has stopped.
///
/// @param routers_max  The marker passes so many routers in a row, because groups may form a cycle.
void post_marker(const actor_handle& to, marker_handler reached, unsigned routers_max = 3);
/// Calls `reached` without a wait in the mailbox, so before later urgent messages are handled.
void read_failures(const actor_handle& to, marker_handler reached);

}  // namespace casty::detail
