// Requests with an id: their way through the mailbox, and the delivery of the id to the actor.
#include "casty/core/detail/identified_request.hpp"

#include <algorithm>
#include <utility>

#include "casty/core/detail/ask_state.hpp"
#include "casty/runtime/events.hpp"
#include "runtime/messaging/ask_deadlines.hpp"
#include "runtime/messaging/ask_queue.hpp"
#include "runtime/messaging/bounded_mailbox.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/messaging/traced_messages.hpp"
#include "runtime/messaging/urgent_messages.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/marker_flag.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

namespace {

envelope* take_carried(envelope* carrier) noexcept {
  envelope* const message = std::exchange(payload_of<identified_message>(carrier).message, nullptr);
  discard(carrier);
  return message;
}

void discard_traced(envelope* message) noexcept {
  if ((message->flags & traced_flag) != 0) {
    (void)detach_trace(message);
  }
  discard(message);
}

// In an overload, each ask that passes is almost late. So a second check after the recovery would
// waste all recoveries.
bool is_skipped(const cell* entity, envelope* carrier) noexcept {
  auto& carried = payload_of<identified_message>(carrier);
  const auto& token = entity->rare->token;
  const ask_state* const ask = carried.request.ask;
  return token != nullptr &&
         (!std::exchange(carried.has_begun, true) || deadline_of(ask).is_expired()) &&
         token->host->skips(ask, entity);
}

// Null if the entry of the mailbox is not a carrier.
identified_message* carried_by(envelope* queued) noexcept {
  const bool is_carrier = queued->kind == envelope_kind::system
                              ? queued->tag == tag_of(system_message::identified_request)
                              : (queued->flags & carrier_flag) != 0;
  return is_carrier ? &payload_of<identified_message>(queued) : nullptr;
}

void discard_unhandled(cell* entity, envelope* queued) noexcept {
  worker& worker = *worker::current();
  if (queued->kind == envelope_kind::counted) {
    release_permit_of_message(worker, entity);
  }
  discard_traced(carried_by(queued) != nullptr ? take_carried(queued) : queued);
  worker.count_own_message();
}

// Only a type with `wait_max` may refuse attempts.
bool is_returnable(envelope* queued, repetition_test is_repeated) noexcept {
  if (const identified_message* const carried = carried_by(queued)) {
    return carried->request.operations != nullptr &&
           (carried->queue != nullptr || (is_repeated != nullptr && is_repeated(carried->message)));
  }
  const bool is_tell =
      queued->kind == envelope_kind::message || queued->kind == envelope_kind::counted;
  return is_tell && is_repeated != nullptr && is_repeated(queued);
}

bool is_part_of_hand_off(const envelope* queued) noexcept {
  return is_marker(queued) || (queued->kind == envelope_kind::system &&
                               queued->tag == tag_of(system_message::stop_when_idle));
}

}  // namespace

identified_message::~identified_message() {
  if (queue != nullptr) {
    queue->note_left();
  }
  if (message == nullptr) {
    return;
  }
  if (worker::current() != nullptr) {
    message->flags |= envelope::of_ask;
    drop_unsent(message, dead_letter_reason::stopped);
  } else {
    discard(message);
  }
}

envelope* make_request_carrier(const identified_request& request, envelope* message) {
  const actor_handle to{message->actor, message->generation, 0};
  attach_trace(message);
  return make_system_message<identified_message>(system_message::identified_request, to, request,
                                                 message);
}

void post_identified(const identified_request& request, envelope* message) {
  const cell* const receiver = message->actor;
  const bool is_urgent = message->kind == envelope_kind::urgent;
  post(make_request_carrier(request, message));
  if (is_urgent) {
    interrupt_worker_of(receiver);
  }
}

void post_published(envelope* message) {
  message->flags = envelope::passes_bound;
  post_identified({.id = {.sender = publication_sender}}, message);
}

void post_identified_first(const identified_request& request, envelope* message) {
  envelope* const carrier = make_request_carrier(request, message);
  payload_of<identified_message>(carrier).goes_first = true;
  post(carrier);
}

// Without `wait_max`, a request with an id waits even in a full mailbox.
envelope* make_ask_carrier(const identified_request& request, envelope* message,
                           std::shared_ptr<ask_queue> queue) {
  envelope* const carrier = make_request_carrier(request, message);
  carrier->kind = message->kind;
  carrier->flags = carrier_flag | envelope::of_ask | (message->flags & envelope::from_shard);
  if (request.operations != nullptr && queue == nullptr) {
    carrier->flags |= envelope::passes_bound;
  }
  payload_of<identified_message>(carrier).queue = std::move(queue);
  return carrier;
}

void post_ask(const identified_request& request, envelope* message,
              std::shared_ptr<ask_queue> queue) {
  envelope* const carrier = make_ask_carrier(request, message, std::move(queue));
  const trace_switch untraced;
  post(carrier);
}

envelope* unwrap_ask(cell* entity, envelope* carrier) {
  const auto& carried = payload_of<identified_message>(carrier);
  rare_data& rare = rare_data_of(entity);
  if (carried.queue != nullptr && rare.asks == nullptr) {
    rare.asks = carried.queue;
    rare.asks->end_storage_wait(worker::current()->system.now());
  }
  if (is_skipped(entity, carrier)) {
    discard_traced(take_carried(carrier));
    return nullptr;
  }
  if (carried.request.operations != nullptr) {
    return unwrap_identified(entity, carrier);
  }
  if (rare.request != nullptr) {
    *rare.request = carried.request;
  }
  return take_carried(carrier);
}

envelope* unwrap_lost_ask(envelope* carrier, dead_letter_reason reason) noexcept {
  const auto& carried = payload_of<identified_message>(carrier);
  if (reason == dead_letter_reason::overflow && carried.request.operations != nullptr &&
      carried.queue != nullptr) {
    fail_with_reason(carried.request.ask,
                     carried.queue->refusal_of_attempt(worker::current()->system.now()),
                     "its mailbox is full");
  } else if (reason == dead_letter_reason::overflow && carried.request.ask != nullptr) {
    fail_ask(carried.request.ask, errc::mailbox_full, {.is_unapplied = true},
             carried.message->operations->name);
  }
  return take_carried(carrier);
}

bool is_ask_next(const cell* entity) noexcept {
  return !entity->mail.empty() && (entity->mail.first()->flags & carrier_flag) != 0;
}

// A remembered entity runs without messages, too.
bool skip_waiting_asks(cell* entity) noexcept {
  bool has_skipped = false;
  for (; is_ask_next(entity) && is_skipped(entity, const_cast<envelope*>(entity->mail.first()));
       has_skipped = true) {
    discard_unhandled(entity, entity->mail.pop());
  }
  return has_skipped && entity->mail.empty() && !entity->rare->needs_lease;
}

bool return_requests(cell* entity, repetition_test is_repeated) noexcept {
  constexpr std::string_view reason = "its shard moves while it replays a long history";
  const identified_request current = current_request(entity);
  bool must_stay =
      entity->rare->needs_lease ||
      (current.ask != nullptr && (current.operations == nullptr || entity->rare->asks == nullptr));
  const auto may_return = [is_repeated](envelope* each) {
    return is_returnable(each, is_repeated);
  };
  (void)entity->mail.take_first([&](envelope* each) {
    must_stay = must_stay || !(is_part_of_hand_off(each) || may_return(each));
    return false;
  });
  if (must_stay) {
    return false;
  }
  if (current.ask != nullptr) {
    fail_with_reason(current.ask, errc::unavailable, reason);
  }
  while (envelope* const queued = entity->mail.take_first(may_return)) {
    const identified_message* const carried = carried_by(queued);
    if (carried != nullptr && carried->request.ask != nullptr) {
      fail_with_reason(carried->request.ask, errc::unavailable, reason);
    } else if (carried != nullptr) {
      carried->request.operations->fail(payload_address(carried->message), errc::unavailable);
    }
    discard_unhandled(entity, queued);
  }
  return true;
}

void return_requests_for_replay(cell* entity, duration wait) noexcept {
  const auto may_return = [](envelope* each) {
    return is_returnable(each, nullptr) && carried_by(each)->request.ask != nullptr;
  };
  bool must_stay = current_request(entity).ask != nullptr;
  (void)entity->mail.take_first([&](envelope* each) {
    must_stay = must_stay || !(is_part_of_hand_off(each) || may_return(each));
    return false;
  });
  while (envelope* const queued = must_stay ? nullptr : entity->mail.take_first(may_return)) {
    fail_for_replay(carried_by(queued)->request.ask, wait);
    discard_unhandled(entity, queued);
  }
}

void fail_for_replay(const ask_state* attempt, duration wait) noexcept {
  const auto seconds = static_cast<std::uint32_t>(
      std::min<std::int64_t>(wait.count() / duration::seconds(1).count(), UINT32_MAX));
  fail_ask(attempt, errc::unavailable,
           {.cause = failure_cause::long_replay, .retry_after_seconds = seconds},
           "it waits for its turn to replay a long history");
}

// The entity keeps the queue only from its first ask on, which follows its first recovery.
std::shared_ptr<ask_queue> ask_queue_of(cell* entity) noexcept {
  std::shared_ptr<ask_queue> found = entity->rare->asks;
  (void)entity->mail.take_first([&found](envelope* each) {
    if (const identified_message* const carried = carried_by(each); carried != nullptr && !found) {
      found = carried->queue;
    }
    return false;
  });
  return found;
}

envelope* unwrap_identified(cell* actor, envelope* queued) {
  auto& carried = payload_of<identified_message>(queued);
  envelope* message = std::exchange(carried.message, nullptr);
  if (carried.request.operations != nullptr) {
    message->flags |= envelope::of_ask;
  }
  if (actor->rare != nullptr && actor->rare->request != nullptr) {
    *actor->rare->request = carried.request;
  } else if (carried.request.operations != nullptr) {
    carried.request.operations->fail(payload_address(message), errc::not_event_sourced);
    discard_traced(std::exchange(message, nullptr));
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
  identified_request current =
      actor->rare == nullptr ? identified_request() : detail::current_request(actor);
  if (current.operations == nullptr ||
      current.operations->message->name != message->operations->name) {
    return message;
  }
  current.ask = nullptr;  // the message may be a copy, with another ask
  const actor_handle to{message->actor, message->generation, 0};
  return make_system_message<identified_message>(system_message::identified_request, to, current,
                                                 message);
}

}  // namespace casty::detail
