/// @file
/// Outcomes: the results of a handler that does not return a new behavior.
#pragma once

#include <cstdint>

namespace casty {

/// Determines how an actor continues after a message. All outcomes have the same type, so a lambda
/// can return different ones without a declared result type.
enum class [[nodiscard]] outcome : std::uint8_t {
  same,       ///< keeps its behavior
  stopped,    ///< stops
  unhandled,  ///< keeps its behavior; the message is published as unhandled
  restart,    ///< restarts from its first behavior
};

namespace behaviors {

/// Keep the current behavior.
inline constexpr outcome same = outcome::same;
/// Stop the actor after the handler has returned.
inline constexpr outcome stopped = outcome::stopped;
/// Report the message as not handled: it becomes an `unhandled_message` event and a dead letter.
inline constexpr outcome unhandled = outcome::unhandled;
/// Restart the actor: its `behaviors::setup` runs again, and the mailbox is kept.
inline constexpr outcome restart = outcome::restart;

}  // namespace behaviors

}  // namespace casty
