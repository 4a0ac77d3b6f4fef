#include "runtime/actor/reminder.hpp"

#include <utility>

#include "core/assert.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/messaging/urgent_messages.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

// The payload of the system message. It and its reminder point to each other until one of them is
// destroyed.
struct queued_reminder {
  queued_reminder(reminder* sender, envelope* carried) noexcept : owner(sender), message(carried) {}
  queued_reminder(const queued_reminder&) = delete;
  queued_reminder& operator=(const queued_reminder&) = delete;
  ~queued_reminder() {
    if (owner != nullptr) {
      owner->queued_ = nullptr;
    }
    if (message != nullptr) {
      discard(message);
    }
  }

  reminder* owner;
  envelope* message;
};

// An entry that stayed in the mailbox would keep an actor in its back-off from being idle. An entry
// that the current turn has taken is dropped when the turn reaches it.
reminder::~reminder() {
  if (queued_ == nullptr) {
    return;
  }
  payload_of<queued_reminder>(queued_).owner = nullptr;
  if (actor_->mail.take_first([this](const envelope* each) { return each == queued_; }) !=
      nullptr) {
    ++worker::current()->handled;
    discard(queued_);
  }
}

envelope* reminder::wrap(envelope* message) {
  CASTY_ASSERT(queued_ == nullptr, "a reminder queues one message at a time");
  queued_ = make_system_message<queued_reminder>(system_message::reminder, handle_of(actor_), this,
                                                 message);
  queued_->flags = is_work_ ? work_flag : 0;
  return queued_;
}

void reminder::queue_last(envelope* message) { worker::current()->enqueue(actor_, wrap(message)); }

void reminder::queue_first(envelope* message) { handle_next(actor_, wrap(message)); }

void handle_next(cell* actor, envelope* message) {
  rare_data& rare = rare_data_of(actor);
  envelope* const entry = with_current_id(actor, message);
  if (const std::uint64_t position = take_position(actor, message)) {
    released_like(*rare.front, entry).emplace(position, entry);
  } else if (message->operations->is_urgent) {
    push_first(front_of(actor).urgent, entry);
  } else {
    rare.unstashed.push(entry);
  }
  ++worker::current()->arrived;
  actor->flags |= yielding;
}

envelope* unwrap_reminder(envelope* queued) noexcept {
  auto& carried = payload_of<queued_reminder>(queued);
  envelope* const message =
      carried.owner == nullptr ? nullptr : std::exchange(carried.message, nullptr);
  discard(queued);
  return message;
}

}  // namespace casty::detail
