#include "runtime/messaging/bounded_mailbox.hpp"

#include <atomic>
#include <new>
#include <utility>

#include "core/assert.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/blocked_sends.hpp"
#include "runtime/messaging/dead_letters.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/messaging/permit_counters.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/mailbox_front.hpp"

namespace casty::detail {

namespace {

// An overflow is logged again after a pause of this length.
constexpr duration overflow_rest = duration::seconds(10);
constexpr std::string_view overflow_text =
    "a mailbox is full, its receiver is too slow: further messages become dead letters";

// Blocked senders come before routers.
inline void offer_room(worker& worker, cell* actor, bool is_urgent) noexcept {
  bounded_class& of_kind = actor->rare->bound->class_of(is_urgent);
  if (!of_kind.blocked_sends.empty()) [[unlikely]] {
    accept_blocked_sends(worker, actor, is_urgent);
  }
  if (!of_kind.room_listeners.empty()) [[unlikely]] {
    (void)std::exchange(of_kind.room_listeners, {});
  }
}

}  // namespace

void bind_mailbox(cell* actor, const mailbox& to, std::uint16_t exempt, bool is_own) {
  rare_data& rare = rare_data_of(actor);
  auto made = std::make_unique<mailbox_bound>();
  made->capacity = to.capacity & ~counts_handled;
  made->exempt = exempt;
  const bool throws = to.overflow == overflow::throw_error;
  made->overflow = throws || to.overflow == limits_only_sends ? overflow::backpressure
                   : to.overflow == overflow::as_configured   ? overflow::drop_new
                                                              : to.overflow;
  made->counts_current = (to.capacity & counts_handled) != 0;
  if (made->overflow == overflow::backpressure) {
    made->record = take_counter(made->capacity, throws, is_own);
  }
  const std::uint32_t permits = made->record == 0 && !is_own ? drops_in_transit : made->record;
  rare.bound = std::move(made);
  __atomic_store_n(&actor->permits, permits, __ATOMIC_RELEASE);
  actor->flags |= bounded;
  if (to.overflow == limits_only_sends) {
    set_tell_capacity(handle_of(actor), unbounded);
  }
}

bool acquire_missing_permit(envelope* message) noexcept {
  const std::uint32_t number = counter_number_of(message->actor);
  if (number == 0 || !counts_towards_capacity(message, 0) ||
      (message->flags & envelope::has_permit) != 0 ||
      counter_at(number).is_own.load(std::memory_order_relaxed)) {
    return true;
  }
  const permit_state state = reserve_for_tell({message->actor, message->generation, 0},
                                              message->kind == envelope_kind::urgent);
  if (state == permit_state::reserved) {
    message->flags |= envelope::has_permit;
  }
  return state != permit_state::full;
}

void unbind_mailbox(worker& worker, cell* actor) noexcept {
  if ((actor->flags & bounded) == 0) {
    return;
  }
  mailbox_bound& bound = *actor->rare->bound;
  if (bound.record != 0) {
    counter_at(bound.record).reset(0);
  } else {
    end_transit(actor);
  }
  for (const bool is_urgent : {true, false}) {
    refuse_blocked_sends(worker, actor, is_urgent);
    (void)std::exchange(bound.class_of(is_urgent).room_listeners, {});
  }
}

void free_bound(cell* actor) noexcept {
  if (load(actor->permits) == drops_in_transit) {  // the spawn has failed
    end_transit(actor);
  } else if ((actor->flags & bounded) != 0 && actor->rare->bound->record != 0) {
    store(actor->permits, 0U);
    counter_at(actor->rare->bound->record).reset(0);
    give_back_counter(actor->rare->bound->record);
  }
}

// For the policies that drop messages. Their mailboxes have no counter that could keep the time.
static void log_dropping_mailbox(system_services& system, const actor_handle& actor) noexcept try {
  constexpr std::size_t remembered_max = 1024;
  const std::int64_t now = system.now().count();
  const std::int64_t rested_since = now - overflow_rest.count();
  const bool is_new = system.measures.dropping_mailboxes.change([&](auto& last_drops) {
    const auto known = last_drops.find({actor.actor, actor.generation});
    if (known != last_drops.end()) {
      return std::exchange(known->second, now) < rested_since;
    }
    std::erase_if(last_drops, [&](const auto& each) { return each.second < rested_since; });
    return last_drops.size() < remembered_max &&
           last_drops.try_emplace({actor.actor, actor.generation}, now).second;
  });
  if (is_new) {
    system.log.write(log_level::warning, overflow_text, {}, path_text_of(actor));
  } else {
    leave_out(system, log_level::warning, overflow_text);
  }
} catch (const std::bad_alloc&) {
  return;  // the counts of dead letters still show the loss
}

// Logs a slow receiver once, until its mailbox has not overflowed for a while. The time is set
// before the line is written, because the line may be sent to the same receiver.
static void log_overflow(system_services& system, const actor_handle& actor) noexcept {
  const std::uint32_t number = counter_number_of(actor.actor);
  if (number == 0) {
    if (load(actor.actor->permits) == drops_in_transit && system.log.writes(log_level::warning)) {
      log_dropping_mailbox(system, actor);
    }
    return;
  }
  permit_counter& word = counter_at(number);
  const std::int64_t now = system.now().count();
  if (now < word.logs_again_at.exchange(now + overflow_rest.count(), std::memory_order_relaxed)) {
    leave_out(system, log_level::warning, overflow_text);
    return;
  }
  try {
    system.log.write(log_level::warning, overflow_text,
                     {{"capacity", word.capacity.load(std::memory_order_relaxed)}},
                     any_ref(actor).path());
  } catch (const std::bad_alloc&) {  // no memory for its path: the next message tries again
    word.logs_again_at.store(0, std::memory_order_relaxed);
  }
}

overflowed_message::~overflowed_message() {
  if (message != nullptr) {
    home_of(message->actor)->refused.fetch_add(1, std::memory_order_relaxed);
    to_dead_letters(nullptr, message, dead_letter_reason::system_terminated);
  }
}

void lost_to_dead_letters(worker& worker, overflowed_message& lost) noexcept {
  log_overflow(worker.system, {lost.message->actor, lost.message->generation, 0});
  ++worker.arrived;
  worker.to_dead_letters(std::exchange(lost.message, nullptr), dead_letter_reason::overflow);
}

void overflow_to_dead_letters(envelope* message) noexcept {
  worker_inbox& home = *home_of(message->actor);
  worker* const worker = worker::current();
  if (worker != nullptr && &worker->system == system_of(home)) {
    overflowed_message lost(message);
    lost_to_dead_letters(*worker, lost);
    return;
  }
  // The worker of the timers counts the message, because no actor can block its thread.
  home.wakers.fetch_add(1, std::memory_order_seq_cst);
  system_services* const system = system_of(home);
  worker_inbox* const counting = system == nullptr ? nullptr : &system->timekeeper();
  home.wakers.fetch_sub(1, std::memory_order_release);
  if (counting != nullptr) {
    send_to(*counting, make_system_message<overflowed_message>(system_message::overflow,
                                                               actor_handle{}, message));
  } else {
    end_send(home, message, false);
  }
}

template <bool IsUrgent>
static bool acquire_in_class(worker& worker, cell* actor, envelope* message,
                             envelope*& displaced) noexcept {
  constexpr auto kind = IsUrgent ? envelope_kind::urgent : envelope_kind::message;
  mailbox_bound& bound = *actor->rare->bound;
  if (message->kind != kind || (message->flags & envelope::passes_bound) != 0 ||
      message->tag < bound.exempt) {
    return true;
  }
  if (bound.overflow == overflow::backpressure) {
    if ((message->flags & envelope::has_permit) == 0 &&
        reserve_for_tell(handle_of(actor), IsUrgent) != permit_state::reserved) {
      log_overflow(worker.system, handle_of(actor));
      return false;
    }
  } else if (bound.class_of(IsUrgent).waiting < bound.capacity || message->is_of_send()) {
    ++bound.class_of(IsUrgent).waiting;
  } else if (bound.overflow == overflow::drop_new) {
    log_overflow(worker.system, handle_of(actor));
    return false;
  } else {
    log_overflow(worker.system, handle_of(actor));
    CASTY_ASSERT(bound.overflow == overflow::drop_oldest, "each overflow policy has a branch");
    envelope_queue& queue = IsUrgent ? front_of(actor).urgent : actor->mail;
    displaced = queue.take_first([](const envelope* each) {
      return each->kind == envelope_kind::counted && !each->is_of_send();
    });
    if (displaced == nullptr) {
      return false;
    }
  }
  message->kind = envelope_kind::counted;
  return true;
}

bool acquire_permit(worker& worker, cell* actor, envelope* message, envelope*& displaced) noexcept {
  return acquire_in_class<false>(worker, actor, message, displaced);
}

bool acquire_urgent_permit(worker& worker, cell* actor, envelope* message,
                           envelope*& displaced) noexcept {
  return acquire_in_class<true>(worker, actor, message, displaced);
}

void release_urgent_permit(worker& worker, cell* actor) noexcept {
  mailbox_bound& bound = *actor->rare->bound;
  if (bound.record == 0) {
    CASTY_ASSERT(bound.urgent.waiting != 0, "a mailbox counts each of its messages once");
    --bound.urgent.waiting;
    offer_room(worker, actor, true);
  } else {
    end_current(worker, actor);
    unreserve(handle_of(actor), true);
    offer_room(worker, actor, true);
  }
}

void release_permit_of_message(worker& worker, cell* actor) noexcept {
  mailbox_bound& bound = *actor->rare->bound;
  if (bound.record == 0) {
    CASTY_ASSERT(bound.ordinary.waiting != 0, "a mailbox counts each of its messages once");
    --bound.ordinary.waiting;
    if (!bound.ordinary.blocked_sends.empty()) [[unlikely]] {
      accept_blocked_sends(worker, actor, false);
    }
  } else if (bound.counts_current) {
    end_current(worker, actor);
    bound.has_current = true;
  } else {
    unreserve(handle_of(actor), false);
    offer_room(worker, actor, false);
  }
}

void end_current(worker& worker, cell* actor) noexcept {
  if (std::exchange(actor->rare->bound->has_current, false)) {
    unreserve(handle_of(actor), false);
    offer_room(worker, actor, false);
  }
}

std::uint32_t waiting_at(const actor_handle& actor) noexcept {
  const std::uint32_t number = counter_number_of(actor.actor);
  if (number == 0 || !has_counter(actor, number)) {
    return 0;
  }
  return count_in(counter_at(number).state.load(std::memory_order_acquire));
}

bool try_acquire_permit(const actor_handle& to, bool is_urgent) noexcept {
  return reserve(to, is_urgent) != permit_state::full;
}

void prepare_message(const actor_handle& to, envelope* open) {
  open->tag = translate(to.table, open->tag);
  if ((to.table & may_be_full) != 0) {
    const bool is_urgent = open->kind == envelope_kind::urgent;
    const bool is_full = reserve_for_tell(to, is_urgent) == permit_state::full;
    open->flags = is_full ? envelope::found_full : envelope::has_permit;
    if (is_full && throws_when_full(to)) {
      free_envelope(open);
      throw error(errc::mailbox_full, path_text_of(to));
    }
  }
}

void withdraw_message(const actor_handle& to, envelope* open) noexcept {
  if ((open->flags & envelope::has_permit) != 0) {
    release_permit(to, open->kind == envelope_kind::urgent);
  }
  free_envelope(open);
}

void release_permit(const actor_handle& to, bool is_urgent) noexcept {
  unreserve(to, is_urgent);
  // A sender may have begun to wait for this permit while no message is left that would release
  // another one.
  post(make_system_message<nothing>(system_message::permit_released, to));
}

void on_permit_released(worker& worker, cell* actor) noexcept {
  if ((actor->flags & ending) == 0 && (actor->flags & bounded) != 0) {
    offer_room(worker, actor, true);
    offer_room(worker, actor, false);
  }
}

}  // namespace casty::detail
