// Output commit: the replies of an actor that handles a command leave when its events are
// durable. Until then the actor keeps them in one queue, in the order in which they were given:
// replies to asks as the heads of the asks, replies to actors as sealed messages. A reply that
// another actor gives is held by a `reply_gate` in that queue.
//
// @source  Elnozahy, Alvisi, Wang & Johnson 2002, "A survey of rollback-recovery protocols":
//          the output commit problem.
#include "casty/core/detail/deferred_replies.hpp"

#include "casty/core/detail/ask_state.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/messaging/reply_gate.hpp"
#include "runtime/state/cell.hpp"
#include "runtime/state/send_watch.hpp"

namespace casty::detail {

namespace {

// Not inlined, because each command of an entity calls `refuse`, mostly with an empty queue.
[[gnu::noinline]] void refuse_replies(cell* actor, errc failure, const ask_state* own,
                                      failure_facts facts) noexcept {
  while (!actor->rare->deferred_replies.empty()) {
    envelope* reply = actor->rare->deferred_replies.pop();
    if (reply->kind == envelope_kind::reply) {
      destroy_reply(ask_of(reply));
      attach_reason(ask_of(reply), failure, ask_of(reply) == own ? facts : failure_facts());
      send_reply(ask_of(reply), failure);
    } else if (!reply_gate::end_deferred(reply, false)) {
      withdraw_unsent(reply);
    }
  }
}

}  // namespace

void deferred_replies::start_deferring() {
  (void)rare_data_of(actor_);
  actor_->flags |= defers_replies;
}

void deferred_replies::stop_deferring() noexcept {
  actor_->flags &= static_cast<std::uint16_t>(~defers_replies);
}

bool deferred_replies::holds(const ask_state* ask) const noexcept {
  const envelope* const first = actor_->rare->deferred_replies.first();
  const envelope* each = first;
  while (each != nullptr && each != &ask->head) {
    each = each->next == first ? nullptr : each->next;
  }
  return each != nullptr && ask->failure == errc{};
}

void deferred_replies::release() noexcept {
  stop_deferring();
  while (!actor_->rare->deferred_replies.empty()) {
    envelope* reply = actor_->rare->deferred_replies.pop();
    if (reply->kind == envelope_kind::reply) {
      send_reply(ask_of(reply), ask_of(reply)->failure);
    } else if (!reply_gate::end_deferred(reply, true)) {
      post(reply);
    }
  }
}

void deferred_replies::refuse(errc failure, const ask_state* own, failure_facts facts) noexcept {
  stop_deferring();
  if (!actor_->rare->deferred_replies.empty()) [[unlikely]] {
    refuse_replies(actor_, failure, own, facts);
  }
}

}  // namespace casty::detail
