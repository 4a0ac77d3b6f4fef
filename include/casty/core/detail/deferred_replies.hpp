/// @file
/// Defers the replies of an actor until the events that they depend on are durable.
#pragma once

#include "casty/core/error.hpp"

namespace casty::detail {

struct ask_state;
struct cell;

/// Defers the replies of an actor, to asks and to actors, until `stop_deferring` is called.
/// `release` sends them. The destructor fails the remaining ones with `errc::no_reply`.
///
/// A reply to an ask of the same actor is sent as soon as the handler waits for it; otherwise the
/// actor would wait for itself.
///
/// @thread  The thread of the actor.
class deferred_replies {
 public:
  explicit deferred_replies(cell* actor) : actor_(actor) { start_deferring(); }
  deferred_replies(const deferred_replies&) = delete;
  deferred_replies& operator=(const deferred_replies&) = delete;
  ~deferred_replies() { refuse(errc::no_reply); }

  void start_deferring();
  void stop_deferring() noexcept;
  /// Whether the actor has replied to the ask, and the reply is still here.
  [[nodiscard]] bool holds(const ask_state* ask) const noexcept;
  /// Sends all deferred replies in the order in which they were given, and stops deferring.
  void release() noexcept;
  /// Like `release`, but each ask fails with `failure`, and each reply to an actor becomes a dead
  /// letter. Only the ask `own` gets the facts.
  void refuse(errc failure, const ask_state* own = nullptr, failure_facts facts = {}) noexcept;

 private:
  cell* actor_;
};

}  // namespace casty::detail
