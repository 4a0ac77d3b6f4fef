// The stash of an actor: messages that it has put off, in the order of their arrival.
#include "casty/runtime/detail/stash.hpp"

#include <cstddef>
#include <cstdint>

#include "core/assert.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/messaging/stashed_results.hpp"
#include "runtime/messaging/traced_messages.hpp"
#include "runtime/messaging/urgent_messages.hpp"

namespace casty::detail {

namespace {

// Releases the oldest `count` messages into the front. If `ordinary` is not null, it takes the
// ordinary messages that have no position yet.
void release_stashed(cell* actor, std::size_t count, envelope_queue* ordinary) noexcept {
  rare_data& rare = *actor->rare;
  const auto has_restashed = [&] {
    return rare.front != nullptr && !rare.front->restashed.empty();
  };
  // Dropped results leave without counting, also those behind the last message.
  while (rare.stash_size == 0 ? has_restashed() || !rare.stash.empty() : count != 0) {
    envelopes_by_position::node_type placed;
    if (has_restashed()) {
      placed = rare.front->restashed.extract(rare.front->restashed.begin());
    }
    envelope* const entry = placed.empty() ? rare.stash.pop() : placed.mapped();
    if (!leave_stash(actor, entry)) {
      continue;
    }
    --count;
    --rare.stash_size;
    --worker::current()->stashed;
    if (!placed.empty()) {
      released_like(*rare.front, entry).insert(std::move(placed));
    } else if (ordinary != nullptr && !is_urgent_entry(entry)) {
      ordinary->push(entry);
    } else {
      mailbox_front& front = front_of(actor);
      envelopes_by_position& released = released_like(front, entry);
      released.emplace_hint(released.end(), ++front.last_position, entry);
    }
  }
  CASTY_ASSERT(rare.stash_size != 0 || rare.stash.empty(), "a stash counts each message once");
}

}  // namespace

void refuse_stashing(cell* actor, bool is_refused) noexcept {
  actor->rare->refuses_stash = is_refused;
}

void stash(cell* actor, envelope* message) {
  rare_data& rare = rare_data_of(actor);
  if (rare.refuses_stash) [[unlikely]] {
    discard(message);
    throw error(errc::bad_argument, "the handler of a reminder or a delivery cannot stash");
  }
  attach_trace(message);
  envelope* entry = with_current_id(actor, message);
  if (entry == message) {
    entry = with_current_origin(actor, message);
  }
  if (const std::uint64_t position = take_position(actor, message)) {
    rare.front->restashed.emplace(position, entry);
  } else {
    rare.stash.push(entry);
  }
  ++rare.stash_size;
  worker& worker = *worker::current();
  ++worker.arrived;
  ++worker.stashed;
}

std::size_t stash_size(const cell* actor) noexcept {
  return actor->rare == nullptr ? 0 : actor->rare->stash_size;
}

void unstash(cell* actor, std::size_t count) noexcept {
  if (count != 0 && stash_size(actor) != 0) {
    release_stashed(actor, count, nullptr);
    actor->flags |= yielding;
  }
}

// No message stays behind, so ordinary ones need no front, and are handled in one turn.
void unstash_all(cell* actor) noexcept {
  if (stash_size(actor) != 0) {
    release_stashed(actor, SIZE_MAX, &actor->rare->unstashed);
    actor->flags |= yielding;
  }
}

void unstash_for_resume(cell* actor) noexcept {
  const mailbox_front* const front = find_front(actor);
  if (front != nullptr && front->current_position != 0) {
    unstash(actor, 1);
  }
}

void unstash_for_restart(cell* actor) noexcept {
  envelope_queue ordinary;
  release_stashed(actor, SIZE_MAX, &ordinary);
  if (mailbox_front* const front = find_front(actor)) {
    prepend_all(ordinary, front->released);
    front->current_position = 0;
  }
  put_first(actor, ordinary);
}

}  // namespace casty::detail
