/// @file
/// Deferred replies that wait for longer than the handler that has given them.
#pragma once

#include "casty/core/detail/deferred_replies.hpp"
#include "runtime/state/cell.hpp"

namespace casty::detail {

/// Keeps replies apart from the actor's `deferred_replies`, so that a later handler that fails does
/// not take them with it. The destructor fails the remaining ones with `errc::no_reply`.
///
/// @thread  The thread of the actor.
class held_replies {
 public:
  explicit held_replies(cell* actor) noexcept : actor_(actor) {}
  held_replies(held_replies&& other) noexcept : actor_(other.actor_) { take(other); }
  held_replies(const held_replies&) = delete;
  held_replies& operator=(const held_replies&) = delete;
  ~held_replies() { refuse(errc::no_reply); }

  [[nodiscard]] bool empty() const noexcept { return replies_.empty(); }
  /// Appends the replies that the actor has deferred. A `deferred_replies` must exist.
  void take_deferred() noexcept { replies_.append(actor_->rare->deferred_replies); }
  void take(held_replies& later) noexcept { replies_.append(later.replies_); }
  /// Passes all replies to the actor's `deferred_replies`, which must exist.
  void defer_again() noexcept { actor_->rare->deferred_replies.append(replies_); }

  // As in `deferred_replies`, which must not exist during these calls.
  void release() noexcept {
    if (!replies_.empty()) {
      deferred_replies deferred(actor_);
      defer_again();
      deferred.release();
    }
  }
  void refuse(errc failure) noexcept {
    if (!replies_.empty()) {
      deferred_replies deferred(actor_);
      defer_again();
      deferred.refuse(failure);
    }
  }

 private:
  cell* actor_;
  envelope_queue replies_;
};

}  // namespace casty::detail
