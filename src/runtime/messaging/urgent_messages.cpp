#include "runtime/messaging/urgent_messages.hpp"

#include <tuple>
#include <utility>

#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/bounded_mailbox.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/messaging/late_mail.hpp"
#include "runtime/messaging/stashed_results.hpp"

namespace casty::detail {

namespace {

// For an entry that can be in the stash.
[[nodiscard]] const message_operations& type_in_entry(envelope* entry) noexcept {
  if (entry->kind != envelope_kind::system) {
    return *entry->operations;
  }
  return entry->tag == tag_of(system_message::stashed_result)
             ? *payload_of<stashed_result>(entry).origin.type
             : *payload_of<identified_message>(entry).message->operations;
}

}  // namespace

bool is_urgent_entry(envelope* entry) noexcept {
  const pipe* mapper = nullptr;
  if (entry->kind == envelope_kind::reply) {
    mapper = static_cast<const pipe*>(ask_of(entry)->waiting);
  } else if (entry->kind != envelope_kind::system) {
    return entry->operations->is_urgent;
  } else if (entry->tag == tag_of(system_message::identified_request) ||
             entry->tag == tag_of(system_message::stashed_result)) {
    return type_in_entry(entry).is_urgent;
  } else if (entry->tag == tag_of(system_message::pipe)) {
    mapper = payload_of<piped_end>(entry).mapper;
  }
  return mapper != nullptr && mapper->is_urgent;
}

// Not inlined, so that the delivery of other messages saves no registers for it.
[[gnu::noinline]] void deliver_urgent(worker& worker, envelope* message) noexcept {
  cell* const actor = message->actor;
  envelope* displaced = nullptr;
  const auto refuse = [&](dead_letter_reason reason) {
    ++worker.arrived;
    worker.to_dead_letters(message, reason);
  };
  if (load(actor->generation) != message->generation) {
    refuse(dead_letter_reason::no_such_actor);
  } else if ((actor->flags & ending) != 0) {
    ++worker.arrived;
    keep_late_or_drop(worker, message);
  } else if ((actor->flags & bounded) != 0 &&
             !acquire_urgent_permit(worker, actor, message, displaced)) {
    refuse(dead_letter_reason::overflow);
  } else {
    enqueue_urgent(worker, actor, message);
    if ((message->flags & envelope::of_ask) != 0) {
      front_of(actor).placeholder.flags = envelope::of_ask;  // see `restart_plan::ends_for_ask`
      end_pause_for_ask(worker, actor);
    }
  }
  if (displaced != nullptr) {
    worker.to_dead_letters(displaced, dead_letter_reason::overflow);
  }
}

void enqueue_urgent(worker& worker, cell* actor, envelope* entry) noexcept {
  ++worker.arrived;
  front_of(actor).urgent.push(entry);
  if (worker.running == actor) {
    actor->flags |= yielding;
  } else {
    place_front(actor);
  }
  if (worker.running == nullptr) {
    worker.end_turn_early();  // a callback under `no_turn` may hide a turn of this actor
  }
  if ((actor->flags & busy) == 0) {
    worker.schedule(actor);
  }
}

void interrupt_worker_of(const cell* actor) noexcept {
  if (worker_inbox* const home = home_of(actor); home != current_inbox) {
    interrupt_turn(*home);
  }
}

void return_urgent(cell* actor, envelope_queue& entries) noexcept {
  envelope_queue urgent;
  for (envelope_queue unsorted = std::exchange(entries, {}); !unsorted.empty();) {
    envelope* const entry = unsorted.pop();
    (is_urgent_entry(entry) ? urgent : entries).push(entry);
  }
  if (!urgent.empty()) {
    front_of(actor).urgent.prepend(urgent);
  }
}

[[gnu::noinline]] envelope* take_from_front(worker& worker, cell* actor) noexcept {
  mailbox_front& front = *actor->rare->front;
  front.is_placed = false;
  front.current_position = 0;
  envelope* entry = nullptr;
  if (front.released_urgent.empty() && !front.urgent.empty()) {
    entry = front.urgent.pop();
  } else if (auto& released =
                 front.released_urgent.empty() ? front.released : front.released_urgent;
             !released.empty()) {
    std::tie(front.current_position, entry) = *released.begin();
    released.erase(released.begin());
    front.current_type = type_in_entry(entry).name;
  }
  if (front.urgent.empty()) {
    front.placeholder.flags = 0;
  }
  yield_to_front(actor);
  if (entry != nullptr && entry->kind == envelope_kind::counted) {
    entry->kind = envelope_kind::urgent;
    release_urgent_permit(worker, actor);
  }
  return entry;
}

}  // namespace casty::detail
