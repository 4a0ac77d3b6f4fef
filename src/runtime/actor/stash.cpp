// The stash of an actor: messages that it has put off, in the order of their arrival.
#include "casty/runtime/detail/stash.hpp"

#include <cstddef>
#include <cstdint>

#include "core/assert.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/messaging/traced_messages.hpp"
#include "runtime/messaging/urgent_messages.hpp"

namespace casty::detail {

namespace {

// A released message is older than those that have stayed in the stash.
void stash_again(envelope_queue& stash, mailbox_front& front, envelope* entry) noexcept {
  envelope* const previous = front.last_restashed;
  if (previous == nullptr) {
    push_first(stash, entry);
  } else if (previous->next == stash.first()) {
    stash.push(entry);
  } else {
    entry->next = previous->next;
    previous->next = entry;
  }
  front.last_restashed = entry;
}

[[nodiscard]] envelope* take_stashed(rare_data& rare) noexcept {
  --rare.stash_size;
  --worker::current()->stashed;
  envelope* const entry = rare.stash.pop();
  CASTY_ASSERT(rare.stash.empty() == (rare.stash_size == 0), "a stash counts each message once");
  return entry;
}

// Releases the oldest `count` messages. Ordinary ones go to the end of `ordinary`.
void release_stashed(cell* actor, std::size_t count, envelope_queue& ordinary) noexcept {
  rare_data& rare = *actor->rare;
  if (mailbox_front* const front = rare.front.get()) {
    envelope_queue older;  // than the released messages that still wait
    for (; count != 0 && front->last_restashed != nullptr; --count) {
      if (rare.stash.first() == front->last_restashed) {
        front->last_restashed = nullptr;
      }
      older.push(take_stashed(rare));
    }
    return_urgent(actor, older);
    front->released.prepend(older);
  }
  for (; count != 0 && !rare.stash.empty(); --count) {
    envelope* const entry = take_stashed(rare);
    (is_urgent_entry(entry) ? front_of(actor).released_urgent : ordinary).push(entry);
  }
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
  envelope* const entry = with_current_id(actor, message);
  if (rare.front != nullptr && rare.front->is_replaying) {
    stash_again(rare.stash, *rare.front, entry);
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
    release_stashed(actor, count, front_of(actor).released);
    actor->flags |= yielding;
  }
}

// No message stays behind, so ordinary ones need no front, and are handled in one turn.
void unstash_all(cell* actor) noexcept {
  if (stash_size(actor) != 0) {
    release_stashed(actor, SIZE_MAX, actor->rare->unstashed);
    actor->flags |= yielding;
  }
}

void unstash_for_restart(cell* actor) noexcept {
  envelope_queue ordinary;
  release_stashed(actor, SIZE_MAX, ordinary);
  if (mailbox_front* const front = find_front(actor)) {
    ordinary.prepend(front->released);
    front->is_replaying = false;
  }
  put_first(actor, ordinary);
}

}  // namespace casty::detail
