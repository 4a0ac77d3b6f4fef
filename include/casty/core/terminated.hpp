/// @file
/// `terminated`: the message that notifies a watcher that an actor has stopped.
#pragma once

#include <exception>

#include "casty/core/address.hpp"

namespace casty {

/// Sent once to each watcher of an actor after the actor has stopped and its `post_stop` has run.
/// An actor can call `ctx.watch` if its protocol accepts this message.
struct terminated {
  any_ref ref;  ///< the stopped actor, with its path

  /// The exception that has ended the actor, or null after an orderly stop.
  ///
  /// For an actor of another node, it is a `casty::error` with the text of that exception, or with
  /// `unavailable` if the node is lost. A watch that begins after the end gets such a
  /// `casty::error`, too, but only for one of the last 256 failed actors of this node.
  [[nodiscard]] std::exception_ptr failure() const noexcept;
};

}  // namespace casty
