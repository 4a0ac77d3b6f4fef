// Requests with an id: their way through the mailbox, and the delivery of the id to the actor.
#include "casty/core/detail/identified_request.hpp"

#include <utility>

#include "casty/core/detail/ask_state.hpp"
#include "casty/runtime/events.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/messaging/traced_messages.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

identified_message::~identified_message() {
  if (message == nullptr) {
    return;
  }
  if (worker::current() != nullptr) {
    drop_unsent(message, dead_letter_reason::stopped);
  } else {
    discard(message);
  }
}

void post_identified(const identified_request& request, envelope* message) {
  const actor_handle to{message->actor, message->generation, 0};
  attach_trace(message);
  post(make_system_message<identified_message>(system_message::identified_request, to, request,
                                               message));
}

envelope* unwrap_identified(cell* actor, envelope* queued) {
  auto& carried = payload_of<identified_message>(queued);
  envelope* message = std::exchange(carried.message, nullptr);
  if (actor->rare != nullptr && actor->rare->request != nullptr) {
    *actor->rare->request = carried.request;
  } else {
    carried.request.operations->fail(payload_address(message), errc::not_event_sourced);
    discard(std::exchange(message, nullptr));
  }
  discard(queued);
  return message;
}

void begin_remembering(cell* actor) {
  rare_data_of(actor).request = std::make_unique<identified_request>();
}

void end_remembering(cell* actor) noexcept { actor->rare->request.reset(); }

identified_request current_request(const cell* actor) noexcept {
  return actor->rare->request == nullptr ? identified_request() : *actor->rare->request;
}

void end_request(cell* actor) noexcept {
  if (actor->rare->request != nullptr) {
    *actor->rare->request = {};
  }
}

envelope* with_current_id(const cell* actor, envelope* message) {
  const identified_request current =
      actor->rare == nullptr ? identified_request() : detail::current_request(actor);
  if (current.operations == nullptr ||
      current.operations->message->name != message->operations->name) {
    return message;
  }
  const actor_handle to{message->actor, message->generation, 0};
  return make_system_message<identified_message>(system_message::identified_request, to, current,
                                                 message);
}

}  // namespace casty::detail
