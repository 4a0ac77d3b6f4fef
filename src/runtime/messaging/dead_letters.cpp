#include "runtime/messaging/dead_letters.hpp"

#include <string>
#include <utility>

#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/messaging/traced_messages.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

namespace {

// The error of asks whose requests are being destroyed on this thread.
__attribute__((tls_model("initial-exec"))) constinit thread_local errc current_drop_error =
    errc::no_reply;

// See `accepted_drop`.
constinit thread_local bool drops_accepted = false;

errc error_for(dead_letter_reason reason) noexcept {
  switch (reason) {
    case dead_letter_reason::no_such_actor:
    case dead_letter_reason::stopped:
      return errc::dead_target;
    case dead_letter_reason::overflow:
      return errc::mailbox_full;
    case dead_letter_reason::system_terminated:
      return errc::system_terminated;
    case dead_letter_reason::peer_lost:
      return errc::unavailable;
    case dead_letter_reason::start_failed:
      return errc::start_failed;
    case dead_letter_reason::unreadable:
      return errc::schema_mismatch;
    default:
      return errc::no_reply;
  }
}

// The actor whose turn has sent the message to another one. It does not receive the dead letter: if
// it sent to a stopped actor again, that would never end.
actor_key sender_of(const envelope* message) noexcept {
  const worker* const current = worker::current();
  const cell* const running = current == nullptr ? nullptr : current->running;
  if (running == nullptr ||
      handle_of(running) == actor_handle{message->actor, message->generation, 0}) {
    return {};
  }
  return actor_key_of(handle_of(running));
}

// Other lines report failed handlers, full mailboxes and lost nodes. The end of a system is
// expected.
bool is_logged(dead_letter_reason reason) noexcept {
  switch (reason) {
    case dead_letter_reason::failed:
    case dead_letter_reason::overflow:
    case dead_letter_reason::peer_lost:
    case dead_letter_reason::system_terminated:
      return false;
    default:
      return true;
  }
}

// Logs the first dead letter at once. Those of the next second follow as numbers.
void log_dead_letter(system_services& system, const dead_letter& lost, const actor_handle& to) {
  if (!is_logged(lost.reason) || !system.log.writes(log_level::info)) {
    return;
  }
  // The termination stops actors and their watchers in any order. Shards watch with `shard_event`.
  if (system.is_terminating && (lost.message == "terminated" || lost.message == "shard_event")) {
    return;
  }
  constexpr std::int64_t interval_ns = 1'000'000'000;
  const std::string_view reason = to_string(lost.reason);
  if (system.measures.dead_letter_log.allows(system.now().count(), interval_ns)) {
    system.log.write(log_level::info, "a message became a dead letter",
                     {{"message", lost.message}, {"reason", reason}, {"count", 1U}},
                     path_text_of(to));
  } else {
    leave_out(system,
              {log_level::info, "messages became dead letters", {"message", lost.message},
               {"reason", reason}},
              interval_ns, to);
  }
}

// Finding the path is slow, so a worker leaves out the other receivers of a flood.
void keep_for_observer(worker& worker, std::string_view type, const actor_handle& actor,
                       dead_letter_reason reason) {
  if (!worker.system.measures.is_observed.load(std::memory_order_relaxed)) {
    return;
  }
  auto& last = worker.stats.last_loss;
  const bool is_same_second = std::exchange(last.second, worker.now >> 30U) == worker.now >> 30U;
  if (is_same_second && last.entry != nullptr && last.receiver == actor_key_of(actor) &&
      last.entry->message == type && last.entry->reason == to_string(reason)) {
    last.entry->repeat(worker.now);
    return;
  }
  last.entries = is_same_second ? last.entries + 1 : 1;
  if (last.entries <= loss_log::entries_max) {
    last.entry = worker.system.measures.dead_letters.add(
        worker.now, actor.actor == nullptr ? "" : shown_path_of(worker.system, actor),
        std::string(type), std::string(to_string(reason)));
    last.receiver = actor_key_of(actor);
  }
}

// A request to an entity is not lost: its sender retries it, or learns of the failure.
bool can_be_lost(envelope* message) noexcept {
  if (message->kind == envelope_kind::system || message->kind == envelope_kind::reply ||
      (message->flags & envelope::of_ask) != 0) {
    return false;
  }
  const message_operations& type = *message->operations;
  return !type.is_own || (type.is_tell != nullptr && type.is_tell(payload_address(message)));
}

void count_if_lost(system_services& system, envelope* message, dead_letter_reason reason) noexcept {
  using enum dead_letter_reason;
  const bool is_of_stop = reason == stopped || reason == no_such_actor ||
                          reason == system_terminated || reason == peer_lost;
  termination_state& termination = system.termination;
  const bool is_lost =
      is_of_stop ? termination.is_cut_short || drops_accepted : reason == failed && drops_accepted;
  if (is_lost && can_be_lost(message)) {
    ++termination.lost_messages;
  }
}

// Null unless this thread is a worker of a system that terminates.
termination_state* running_termination() noexcept {
  worker* const current = worker::current();
  return current != nullptr && current->system.is_terminating ? &current->system.termination
                                                              : nullptr;
}

// Drops a reply or a system message that no worker accepts any more.
void drop_system_message(envelope* message) noexcept {
  if (message->kind == envelope_kind::reply) {
    destroy_reply(ask_of(message));
    release_holder(ask_of(message));
    return;
  }
  if (message->tag == tag_of(system_message::watch)) {
    send_back(message);
    return;
  }
  if (message->tag == tag_of(system_message::adopt)) {
    discard_unstarted(message->actor);
  }
  discard(message);
}

}  // namespace

// By name, because each shared object may have its own operations of a type.
bool tells_of_loss(const envelope* message) noexcept {
  const message_operations& type = *message->operations;
  return type.is_own && (type.name == meta::type_name<dead_letter> ||
                         type.name == meta::type_name<unhandled_message>);
}

void count_uncommitted_tells(std::uint64_t count) noexcept {
  if (termination_state* const termination = running_termination()) {
    termination->lost_messages += count;
  }
}

bool is_storage_failure(const std::exception_ptr& failure) noexcept {
  try {
    std::rethrow_exception(failure);
  } catch (const storage_failure&) {
    return true;
  } catch (...) {
    return false;
  }
}

void note_unconfirmed_tells() noexcept {
  if (termination_state* const termination = running_termination()) {
    termination->has_unconfirmed_tells = true;
  }
}

accepted_drop::accepted_drop(bool applies) noexcept
    : outer_(std::exchange(drops_accepted, applies)) {}

accepted_drop::~accepted_drop() { drops_accepted = outer_; }

errc drop_error() noexcept { return current_drop_error; }

void to_dead_letters(system_services* system, envelope* message,
                     dead_letter_reason reason) noexcept {
  if (message->kind != envelope_kind::reply && (message->flags & carrier_flag) != 0) {
    message = unwrap_lost_ask(message, reason);
    message->flags |= envelope::of_ask;
  }
  if (system != nullptr && system->is_terminating.load(std::memory_order_relaxed)) {
    count_if_lost(*system, message, reason);
  }
  const accepted_drop of_destructors(false);
  const std::string_view name = message->operations->name;
  if (system != nullptr && message->kind != envelope_kind::system && !tells_of_loss(message)) {
    const actor_handle to{message->actor, message->generation, 0};
    const dead_letter event{name, reason, any_ref(to)};
    log_dead_letter(*system, event, to);
    if (worker::current() != nullptr && &worker::current()->system == system) {
      keep_for_observer(*worker::current(), name, to, reason);
    }
    if (!system->events.empty()) {
      system->events.publish(type_key_of<dead_letter>, &event, system->log, sender_of(message));
    }
  }
  if (message->kind != envelope_kind::reply && (message->flags & traced_flag) != 0) {
    detach_trace(message);
  }
  const errc outer_error = std::exchange(current_drop_error, error_for(reason));
  if (message->kind == envelope_kind::reply) {
    drop_piped_reply(ask_of(message));
  } else if (reason == dead_letter_reason::start_failed && reason_scope::current().empty()) {
    const reason_scope explained(start_failure_of({message->actor, message->generation, 0}));
    discard(message);
  } else {
    discard(message);
  }
  current_drop_error = outer_error;
}

void count_refused(worker& worker, std::string_view name) noexcept {
  ++worker.arrived;
  ++worker.dead;
  ++worker.dead_by_reason[static_cast<unsigned>(dead_letter_reason::late_reply)];
  const actor_handle replier =
      worker.running == nullptr ? actor_handle{} : handle_of(worker.running);
  keep_for_observer(worker, name, replier, dead_letter_reason::late_reply);
  if (!worker.system.events.empty()) {
    const dead_letter event{name, dead_letter_reason::late_reply, any_ref(replier)};
    publish(&worker.system, type_key_of<dead_letter>, &event);
  }
}

void drop_unsent(envelope* message, dead_letter_reason reason) noexcept {
  worker& current = *worker::current();
  ++current.arrived;
  current.to_dead_letters(message, reason);
}

void undeliverable(worker_inbox& closed, system_services* system, envelope* message) noexcept {
  if (message->kind == envelope_kind::reply || message->kind == envelope_kind::system) {
    drop_system_message(message);
  } else {
    closed.refused.fetch_add(1, std::memory_order_relaxed);
    if (system == nullptr) {
      use_system_of(closed, [message](system_services& ending) {
        count_if_lost(ending, message, dead_letter_reason::system_terminated);
      });
    }
    to_dead_letters(system, message, dead_letter_reason::system_terminated);
  }
}

}  // namespace casty::detail
