// The turn of an actor: its messages and pending transitions.
#include <algorithm>
#include <utility>

#include "casty/runtime/detail/exception_text.hpp"
#include "casty/runtime/detail/stash.hpp"
#include "core/assert.hpp"
#include "runtime/actor/death_watch.hpp"
#include "runtime/actor/foreign_stop.hpp"
#include "runtime/actor/interceptors.hpp"
#include "runtime/actor/reminder.hpp"
#include "runtime/actor/timers.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/bounded_mailbox.hpp"
#include "runtime/messaging/dead_letters.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/messaging/stashed_results.hpp"
#include "runtime/messaging/traced_messages.hpp"
#include "runtime/messaging/urgent_messages.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// The most messages that a turn takes from a bounded mailbox.
constexpr unsigned bounded_turn = 256;
// With one of these flags, the end of a turn has more to do than `end_plain_turn`.
constexpr auto eventful = static_cast<std::uint16_t>(needs_attention | idle_timed);

void check_turn([[maybe_unused]] const worker& runner,
                [[maybe_unused]] const cell* actor) noexcept {
  CASTY_ASSERT(current_worker == &runner, "an actor runs on the thread of its worker");
  CASTY_ASSERT((actor->flags & unadopted) == 0, "an actor runs after its worker has adopted it");
}

[[nodiscard, gnu::always_inline]] inline bool has_one_plain_message(const cell* actor) noexcept {
  envelope_queue mail = actor->mail;
  const envelope* const last = mail.take_all();
  return last != nullptr && last->next == last && !is_special(last);
}

[[gnu::always_inline]] inline void end_plain_turn(worker& runner, cell* actor) noexcept {
  if (actor->mail.empty()) [[likely]] {
    actor->flags &= static_cast<std::uint16_t>(~scheduled);
  } else {
    runner.append_runnable(actor);
  }
}

[[nodiscard]] bool lacks_lease(const cell* actor) noexcept {
  return actor->rare->needs_lease && !actor->rare->token->host->has_lease();
}

// A step before `take_special`, because a turn must hold the real entry if that function throws.
[[nodiscard]] envelope* entry_behind(worker& worker, cell* actor, envelope* queued) noexcept {
  return queued->kind == envelope_kind::front ? take_from_front(worker, actor) : queued;
}

[[gnu::noinline]] void keep_origin(cell* actor, const work_origin& origin) noexcept {
  results_of(actor).of_suspended = origin;
}

std::uint64_t mix(std::uint64_t hash, std::uint64_t word) noexcept {
  hash = (hash ^ word) * 0x9E3779B97F4A7C15U;
  return hash ^ (hash >> 29);
}

}  // namespace

// Called after a long turn, before its actor goes to the end of the run queue. Actors that have
// become runnable during the turn go first. So they wait for one long message, not for two.
void worker::yield_to_others(cell* interrupted) noexcept {
  if (is_in_trace_) [[unlikely]] {
    leave_trace(interrupted);
  }
  yield_to_front(interrupted);
  constexpr auto ends = static_cast<std::uint16_t>(gone | stopping | restarting);
  if ((interrupted->flags & ends) != 0) {
    return;
  }
  const auto was_scheduled = static_cast<std::uint16_t>(interrupted->flags & scheduled);
  interrupted->flags |= scheduled;  // so that a message for it does not schedule it first
  store(running, nullptr);
  is_yielding_ = true;
  now = system.now().count();
  drain_inbox();
  has_used_memory_ = expire() || has_used_memory_;
  is_yielding_ = false;
  store(running, interrupted);
  last_interrupted_ = interrupted;
  interrupted->flags &= static_cast<std::uint16_t>(~scheduled | was_scheduled);
}

// Handles one message that was taken from the mailbox.
template <bool Traced>
[[gnu::always_inline]] inline void worker::invoke_handler(cell* actor, envelope* message) {
  if constexpr (Traced) {
    system.trace = mix(mix(system.trace, number_of(actor)), message->tag);
  }
  store(stats.handling, message->operations);
  const step made = actor->operations->handlers()[message->tag](actor, actor->slot, message);
  if (made == step::same || made == step::ignored) [[likely]] {
    count_handled(message->operations);
    free_envelope_locally(chains_, message);
  } else {
    apply_result(actor, message, made);
  }
}

// Called when the handler of a message that may have an origin has returned, or is suspended.
[[gnu::always_inline]] inline void worker::release_origin(cell* actor) noexcept {
  if (origin.kind != work_kind::none) {
    if ((actor->flags & waiting) != 0) [[unlikely]] {
      keep_origin(actor, origin);
    }
    origin.kind = work_kind::none;
  }
}

// Called for an actor that `tracks_handlers`, at the latest when a handler has started work and
// has ended.
void worker::end_handler(cell* actor) noexcept {
  const rare_data& rare = *actor->rare;
  if (rare.results != nullptr) {
    rare.results->of_suspended.kind = work_kind::none;
  }
  if (rare.states != nullptr) {
    ++rare.states->current;
  }
}

// Runs the turn of an actor that has messages and nothing else to do. It handles the messages that
// are in the mailbox now, or as many as it can within a millisecond. False if that time is over.
template <bool Traced>
[[gnu::noinline]] bool worker::run_turn(cell* actor, unsigned messages) noexcept {
  check_turn(*this, actor);
  store(running, actor);
  if ((actor->flags & (needs_attention | bounded)) != 0) [[unlikely]] {
    run_slow_turn(actor, messages);
    return !is_turn_over();
  }
  // The remaining messages of the turn: from `first` to `last`.
  envelope* const last = actor->mail.take_all();
  envelope* first = envelope_queue::first_of(last);
  envelope* message = nullptr;
  bool has_failed = false;
  try {
    while (first != nullptr && (actor->flags & needs_attention) == 0) {
      if constexpr (Traced) {
        if (messages-- == 0) {
          break;
        }
      }
      message = first;
      first = message == last ? nullptr : message->next;
      if (is_special(message)) [[unlikely]] {
        message = entry_behind(*this, actor, message);
        message = message == nullptr ? nullptr : take_special(actor, message);
        if (message == nullptr) {
          continue;
        }
        invoke_handler<Traced>(actor, message);
        release_origin(actor);
      } else {
        invoke_handler<Traced>(actor, message);
      }
      if (first == nullptr || is_turn_over()) {
        break;
      }
    }
  } catch (...) {
    has_failed = true;
    yield_to_front(actor);
    actor->flags &= static_cast<std::uint16_t>(~scheduled);
    fail(actor, message, std::current_exception());
  }
  if (first == nullptr && (actor->flags & eventful) == 0 && !has_failed && !is_turn_over())
      [[likely]] {
    end_plain_turn(*this, actor);
    return true;
  }
  envelope_queue left;
  if (first != nullptr) {
    left.assign(first, last);
  }
  if (!has_failed) {
    if (is_turn_over()) {
      actor->mail.prepend(left);
      yield_to_others(actor);
    }
    actor->flags &= static_cast<std::uint16_t>(~scheduled);
  }
  finish_slow_turn(actor, left);
  return !is_turn_over();
}

// Most turns handle a single message. They run here, where all variables fit into registers, and
// take a quarter fewer instructions than in the loop of `run_turn`.
unsigned worker::run_turns(unsigned turns) noexcept {
  unsigned turns_left = turns;
  while (turns_left != 0 && !runnable_.empty()) {
    --turns_left;
    cell* const actor = runnable_.take_first();
    check_turn(*this, actor);
    store(running, actor);
    if ((actor->flags & (needs_attention | bounded)) != 0) [[unlikely]] {
      run_slow_turn(actor, UINT32_MAX);
    } else if (!has_one_plain_message(actor)) [[unlikely]] {
      run_turn<false>(actor, UINT32_MAX);
    } else {
      envelope* const message = actor->mail.take_all();
      try {
        invoke_handler<false>(actor, message);
        if ((actor->flags & eventful) == 0 && !is_turn_over()) [[likely]] {
          end_plain_turn(*this, actor);
          continue;
        }
        if (is_turn_over()) {
          yield_to_others(actor);
        }
        actor->flags &= static_cast<std::uint16_t>(~scheduled);
      } catch (...) {
        yield_to_front(actor);
        actor->flags &= static_cast<std::uint16_t>(~scheduled);
        fail(actor, message, std::current_exception());
      }
      envelope_queue none_left;
      finish_slow_turn(actor, none_left);
    }
    if (is_turn_over()) {
      break;
    }
  }
  const unsigned turns_run = turns - turns_left;
  store(running, nullptr);
  if (turns_run != 0) {
    worked_ = true;
    has_used_memory_ = true;
  }
  return turns_run;
}

void worker::run_chosen_turn() noexcept {
  worked_ = true;
  scheduler::turn chosen;
  if (chooses_ && (inbox->lap_ns == 0 || !is_own_top_actor(runnable_.first()))) {
    chosen = system.platform.scheduler->choose(runnable_.count(scheduler::choices_max));
  }
  run_turn<true>(runnable_.take(chosen.actor), chosen.messages);
  store(running, nullptr);
}

void worker::handle_in_order(cell* actor, unsigned messages, envelope_queue& from) {
  for (; messages > 0 && !from.empty() && (actor->flags & needs_attention) == 0; --messages) {
    if ((actor->flags & bounded) != 0 && lacks_lease(actor)) [[unlikely]] {
      stop_without_lease(actor);
      return;
    }
    handling_ = from.pop();
    if (is_special(handling_)) [[unlikely]] {
      handling_ = entry_behind(*this, actor, handling_);
      handling_ = handling_ == nullptr ? nullptr : take_special(actor, handling_);
    }
    if (handling_ != nullptr) {
      chooses_ ? invoke_handler<true>(actor, handling_) : invoke_handler<false>(actor, handling_);
      handling_ = nullptr;
      release_origin(actor);
    }
    if (is_turn_over()) [[unlikely]] {
      return;
    }
  }
}

// Runs a turn that does more than handle messages, or whose mailbox is bounded.
void worker::run_slow_turn(cell* actor, unsigned messages) noexcept {
  actor->flags &= static_cast<std::uint16_t>(~scheduled);
  if ((actor->flags & needs_attention) == stop_requested && actor->rare == nullptr) {
    begin_stop(actor);
    if ((actor->flags & (gone | scheduled)) == gone) {
      release_cell(actor);
    }
    return;
  }
  if ((actor->flags & (bounded | ending | gone)) == bounded && lacks_lease(actor)) [[unlikely]] {
    stop_without_lease(actor);
  }
  handling_ = nullptr;
  envelope_queue turn;
  // An urgent message may have reached the inbox during a setup or a resumed handler.
  const auto must_read_inbox = [this] { return is_turn_over() && !chooses_ && !inbox->empty(); };
  try {
    if ((actor->flags & needs_attention) == (waiting | resumable)) {
      store(stats.handling, actor->rare->waiting.message->operations);
      resume(actor);
      if ((actor->flags & (needs_attention | idle_timed)) == waiting) {
        return;  // the handler waits again, and nothing else is to be done
      }
      messages = must_read_inbox() ? 0 : messages;
    }
    if ((actor->flags & needs_attention) != 0 &&
        (!run_pending_transitions(actor) || must_read_inbox())) {
      // No message is due.
    } else if ((actor->flags & bounded) != 0) {
      // Messages stay in the mailbox, where the oldest may be displaced.
      handle_in_order(actor, std::min({messages, bounded_turn, actor->rare->bound->capacity}),
                      actor->mail);
    } else {
      std::swap(turn, actor->mail);
      handle_in_order(actor, messages, turn);
    }
  } catch (...) {
    fail(actor, std::exchange(handling_, nullptr), std::current_exception());
  }
  if (is_turn_over()) {
    actor->mail.prepend(turn);
    yield_to_others(actor);
  }
  finish_slow_turn(actor, turn);
}

// Ends a turn that has done more than handle messages.
void worker::finish_slow_turn(cell* actor, envelope_queue& turn) noexcept {
  if (is_in_trace_) [[unlikely]] {
    leave_trace(actor);
  }
  if ((actor->flags & gone) == 0) {
    if ((actor->flags & idle_timed) != 0) [[unlikely]] {
      note_activity(actor);
    }
    actor->mail.prepend(turn);
    if ((actor->flags & yielding) != 0) {
      actor->flags &= static_cast<std::uint16_t>(~yielding);
      put_first(actor, actor->rare->unstashed);
      if (actor->rare->states != nullptr && (actor->flags & (waiting | stopping)) == 0)
          [[unlikely]] {
        actor->rare->states->next.has_value() ? await_end_of_state(actor) : end_handler(actor);
      }
      if (actor->rare->idle_stop != nullptr) {
        stop_if_idle(actor);
      }
    }
    end_turn(actor);
  } else if ((actor->flags & scheduled) == 0) {
    release_cell(actor);
  }
}

void worker::end_turn(cell* actor) noexcept {
  if ((actor->flags & (bounded | waiting)) == bounded) {
    end_current(*this, actor);
  }
  if ((actor->flags & (stop_requested | stopping)) == stop_requested) {
    begin_stop(actor);
    if ((actor->flags & (gone | scheduled)) == gone) {
      release_cell(actor);
    }
    return;
  }
  if ((actor->flags & stopping) != 0) {
    return;  // the end of the last child schedules the next turn
  }
  if ((actor->flags & restart_requested) != 0) {
    begin_restart(actor);
  }
  constexpr auto again = static_cast<std::uint16_t>(resumable | child_failed | stop_requested);
  if ((actor->flags & again) != 0 || (!actor->mail.empty() && (actor->flags & busy) == 0)) {
    schedule(actor);
  }
}

envelope* worker::take_special(cell* actor, envelope* queued) {
  envelope* message = queued->kind == envelope_kind::message ? queued : unwrap(actor, queued);
  if (message != nullptr && (message->flags & carrier_flag) != 0) [[unlikely]] {
    message = unwrap_ask(actor, message);
    if (message == nullptr) {
      count_own_message();
    }
  }
  if (message != nullptr && (message->flags & traced_flag) != 0) [[unlikely]] {
    begin_span(actor, message);
  }
  return message;
}

// Returns the message for an entry of the mailbox that is not a plain message, such as an expired
// timer or a piped reply. Null if the entry was cancelled; then it counts as handled.
envelope* worker::unwrap(cell* actor, envelope* queued) {
  if (queued->kind == envelope_kind::counted) {
    queued->kind = envelope_kind::message;
    release_permit_of_message(*this, actor);
    return queued;
  }
  if (queued->kind == envelope_kind::urgent) {
    return queued;
  }
  if (queued->kind == envelope_kind::watched_end) {
    if (take_watched(actor, {queued->actor, queued->generation}, queued)) {
      address_to(actor, queued);
      return queued;
    }
    handling_ = nullptr;
    count_own_message();  // the watch has ended before
    discard(queued);
    return nullptr;
  }
  envelope* message = nullptr;
  if (queued->kind == envelope_kind::system && queued->tag == tag_of(system_message::timer)) {
    message = unwrap_timer(actor, payload_of<expired_timer>(queued));
    free_envelope(queued);
  } else if (queued->kind == envelope_kind::system &&
             queued->tag == tag_of(system_message::stop_when_idle)) {
    begin_idle_stop(actor, queued);
  } else if (queued->kind == envelope_kind::system &&
             queued->tag == tag_of(system_message::identified_request)) {
    message = unwrap_identified(actor, queued);
  } else if (queued->kind == envelope_kind::system &&
             queued->tag == tag_of(system_message::reminder)) {
    message = unwrap_reminder(queued);
  } else if (queued->kind == envelope_kind::system &&
             queued->tag == tag_of(system_message::stashed_result)) {
    message = unwrap_stashed_result(*this, queued);
    if (message == nullptr) {
      unstash_for_resume(actor);
    }
  } else if (queued->kind == envelope_kind::system && queued->tag == tag_of(system_message::call)) {
    handle_system_message(queued);  // see mailbox_marker.hpp
  } else {
    message = unwrap_piped_reply(actor, queued);
  }
  if (message == nullptr) {
    count_own_message();
  }
  return message;
}

void worker::apply_result(cell* actor, envelope* message, step made) noexcept {
  switch (made) {
    case step::same:
    case step::ignored:
      count_handled(stats.handling);
      free_envelope(message);
      break;
    case step::stopped:
      count_handled(stats.handling);
      free_envelope(message);
      actor->flags |= stop_requested;
      break;
    case step::restart:
      count_handled(stats.handling);
      free_envelope(message);
      restart_on_request(actor);
      break;
    case step::unhandled:
      if (!system.events.empty() && !tells_of_loss(message)) {
        const unhandled_message event{message->operations->name, any_ref(handle_of(actor))};
        publish(&system, type_key_of<unhandled_message>, &event);
      }
      to_dead_letters(message, dead_letter_reason::unhandled);
      break;
    case step::suspended:
      break;
    case step::forwarded:
      count_handled(stats.handling);
      break;
  }
}

bool worker::run_pending_transitions(cell* actor) {
  if (is_in_trace_) [[unlikely]] {
    leave_trace(actor);
  }
  store(stats.handling, nullptr);
  if ((actor->flags & gone) != 0) {
    return false;
  }
  if ((actor->flags & ending) != 0) {
    if ((actor->flags & stopping) == 0) {
      begin_stop(actor);
    } else if (actor->rare == nullptr || actor->rare->children == 0) {
      end_stop(actor);
    }
    return false;
  }
  if ((actor->flags & child_failed) != 0) {
    raise_escalation(actor);
    return false;
  }
  if ((actor->flags & restart_requested) != 0) {
    begin_restart(actor);
  }
  if ((actor->flags & restarting) != 0 && has_foreign_waits(actor)) [[unlikely]] {
    if (!may_continue_restart(*this, actor)) {
      return false;
    }
    drop_waiting(actor, dead_letter_reason::restarted);
  }
  if ((actor->flags & restarting) != 0 && !end_restart(actor)) {
    return false;
  }
  if ((actor->flags & starting) != 0) {
    begin(actor);
  }
  if ((actor->flags & resumable) != 0) {
    if ((actor->flags & waiting) != 0) {
      store(stats.handling, actor->rare->waiting.message->operations);
    }
    resume(actor);
  }
  return (actor->flags & needs_attention) == 0;
}

[[gnu::always_inline]] inline void worker::resume(cell* actor) {
  rare_data& rare = *actor->rare;
  rare.awaited = nullptr;
  if (rare.traces != nullptr) [[unlikely]] {
    resume_trace(actor);
  }
  // Resumed coroutines stay in the list until all are resumed, so that positions stay valid. There
  // is usually one, which does not enter the loop.
  if (const std::coroutine_handle<> first = rare.resume.take(0)) [[likely]] {
    first.resume();
  }
  for (std::size_t next = 1; next < rare.resume.size(); ++next) {
    if (const std::coroutine_handle<> handle = rare.resume.take(next)) {
      handle.resume();
    }
  }
  rare.resume.clear();
  actor->flags &= static_cast<std::uint16_t>(~resumable);
  if ((actor->flags & waiting) == 0) {
    return;  // a task that the user has started, not a handler
  }
  if (!rare.waiting.operations->done(rare.waiting.task)) {
    return;
  }
  actor->flags &= static_cast<std::uint16_t>(~waiting);
  handling_ = rare.waiting.message;
  step made = step::same;
  try {
    made = rare.waiting.operations->conclude(actor, actor->slot, rare.waiting.task);
  } catch (...) {
    const reason_scope explained(text_of_current_exception());  // for the asks in the frame
    rare.waiting.operations->destroy(rare.waiting.task);
    rare.waiting = {};
    throw;
  }
  rare.waiting.operations->destroy(rare.waiting.task);
  rare.waiting = {};
  if (rare.tracks_handlers) [[unlikely]] {
    end_handler(actor);
  }
  envelope* message = std::exchange(handling_, nullptr);
  if (made != step::unhandled && made != step::forwarded) {
    destroy_message_of(message);
  }
  apply_result(actor, message, made);
}

}  // namespace casty::detail
