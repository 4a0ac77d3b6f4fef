#include "runtime/state/mailbox_front.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/assert.hpp"
#include "runtime/state/system_message.hpp"

namespace casty::detail {

namespace {

// An entity puts these entries first, to recover or to write its batch before the next command.
// The name decides, because each shared object may have its own operations of a type.
[[nodiscard]] bool prepares_entity(const envelope* entry) noexcept {
  if (entry->kind == envelope_kind::system) {
    return entry->tag == tag_of(system_message::reminder);
  }
  return entry->operations->is_own && entry->operations->name == "recovery";
}

// The placeholder stays if the current turn holds it.
void remove_placeholder(cell* actor, mailbox_front& front) noexcept {
  const auto matches = [&front](const envelope* each) { return each == &front.placeholder; };
  front.is_placed = front.is_placed && actor->mail.take_first(matches) == nullptr;
}

}  // namespace

void mailbox_front_deleter::operator()(mailbox_front* front) const noexcept {
  CASTY_ASSERT(front->next() == nullptr && front->restashed.empty(),
               "an ended actor has no messages");
  delete front;
}

mailbox_front& front_of(cell* actor) {
  auto& front = rare_data_of(actor).front;
  if (front == nullptr) {
    front.reset(new mailbox_front);
    front->placeholder.kind = envelope_kind::front;
    front->placeholder.operations = &operations_of<nothing>;
  }
  return *front;
}

const envelope* mailbox_front::next() const noexcept {
  if (!released_urgent.empty()) {
    return released_urgent.begin()->second;
  }
  return urgent.empty() && !released.empty() ? released.begin()->second : urgent.first();
}

std::uint64_t take_position(const cell* actor, const envelope* message) noexcept {
  mailbox_front* const front = find_front(actor);
  const bool is_current = front != nullptr && front->current_type == message->operations->name;
  return is_current ? std::exchange(front->current_position, 0) : 0;
}

void prepend_all(envelope_queue& queue, envelopes_by_position& earlier) noexcept {
  envelope_queue ordered;
  for (const auto& [position, entry] : earlier) {
    ordered.push(entry);
  }
  earlier.clear();
  queue.prepend(ordered);
}

void place_front(cell* actor) noexcept {
  mailbox_front& front = *actor->rare->front;
  if (front.is_placed || !front.has_work()) {
    return;
  }
  if (const envelope* const next = front.next()) {
    front.placeholder.operations = next->operations;  // the observer shows its name
  }
  envelope_queue first;
  while (!actor->mail.empty() && prepares_entity(actor->mail.first())) {
    first.push(actor->mail.pop());
  }
  first.push(&front.placeholder);
  actor->mail.prepend(first);
  front.is_placed = true;
}

void put_first(cell* actor, envelope_queue& earlier) noexcept {
  mailbox_front* const front = find_front(actor);
  if (front == nullptr) {
    actor->mail.prepend(earlier);
    return;
  }
  remove_placeholder(actor, *front);
  actor->mail.prepend(earlier);
  place_front(actor);
}

void dissolve_front(cell* actor) noexcept {
  if (mailbox_front* const front = find_front(actor)) {
    remove_placeholder(actor, *front);
    CASTY_ASSERT(!front->is_placed, "a turn returns its messages before its actor stops");
    prepend_all(actor->mail, front->released);
    actor->mail.prepend(front->urgent);
    prepend_all(actor->mail, front->released_urgent);
    prepend_all(actor->rare->stash, front->restashed);
    actor->rare->front.reset();
  }
}

std::uint64_t mailbox_size(const cell& actor, std::uint64_t most) noexcept {
  std::uint64_t size = actor.mail.size(most);
  if (const mailbox_front* const front = find_front(&actor); front != nullptr && size < most) {
    size -= front->is_placed && size != 0 ? 1 : 0;
    size += front->released_urgent.size() + front->urgent.size(most) + front->released.size();
  }
  return std::min(size, most);
}

}  // namespace casty::detail
