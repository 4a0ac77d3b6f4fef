#include "runtime/messaging/bounded_mailbox.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <mutex>
#include <new>
#include <utility>
#include <vector>

#include "casty/core/reply_to.hpp"
#include "casty/runtime/ask.hpp"
#include "core/assert.hpp"
#include "core/fork_locks.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/dead_letters.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/messaging/traced_messages.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/mailbox_front.hpp"

namespace casty::detail {

namespace {

// The permits of a mailbox with backpressure, which senders take from any thread. Never freed,
// because a stale ref may lead to a counter.
//
// Invariants:
//  - The upper half of `state` is a ticket, new for each actor that has the counter. It is 0 while
//    no actor has the counter, or the actor accepts no more messages. Only the actor's thread
//    changes it.
//  - The lower half counts the messages that have a permit and were not taken from the mailbox yet.
//  - A sender reads `state`, then checks that the actor is alive and has this counter. If so, the
//    ticket that it has read belongs to this actor, and a CAS from that state counts for this actor
//    or fails.
//  - `urgent_state` is the same for urgent messages.
struct permit_counter {
  void reset(std::uint32_t ticket) noexcept {
    state.store(std::uint64_t{ticket} << 32, std::memory_order_release);
    urgent_state.store(std::uint64_t{ticket} << 32, std::memory_order_release);
  }

  std::atomic<std::uint64_t> state{0};
  std::atomic<std::uint64_t> urgent_state{0};
  std::atomic<std::uint32_t> capacity{0};
  std::atomic<bool> throws{false};             // `overflow::throw_error`
  std::atomic<std::int64_t> logs_again_at{0};  // overflows after this time are logged again
};

constexpr unsigned counter_bits = 12;
constexpr std::size_t chunk_size = std::size_t{1} << counter_bits;
constexpr std::size_t counter_chunks_max = std::size_t{1} << (32 - counter_bits);

// Written under the lock. A thread that has a counter's number may read the entry of its chunk.
permit_counter* counter_chunks[counter_chunks_max];

struct permit_table {
  std::mutex mutex;
  std::vector<std::uint32_t> free;
  std::uint32_t used = 1;  // 0: no counter
  std::uint32_t last_ticket = 0;
};

permit_table& permits() {
  static auto* const table = new permit_table;  // never destroyed: static destructors may send
  return *table;
}

[[gnu::constructor]] void hold_permits_during_fork() { hold_during_fork(permits().mutex); }

permit_counter& counter_at(std::uint32_t number) noexcept {
  return __atomic_load_n(&counter_chunks[number >> counter_bits],
                         __ATOMIC_ACQUIRE)[number & (chunk_size - 1)];
}

std::uint32_t take_counter(std::uint32_t capacity, bool throws) {
  permit_table& table = permits();
  const std::lock_guard lock(table.mutex);
  std::uint32_t number = 0;
  if (!table.free.empty()) {
    number = table.free.back();
    table.free.pop_back();
  } else {
    if (table.used == UINT32_MAX) {
      throw std::bad_alloc();
    }
    permit_counter*& chunk = counter_chunks[table.used >> counter_bits];
    if (chunk == nullptr) {
      table.free.reserve(table.free.capacity() + chunk_size);  // so that giving back cannot fail
      __atomic_store_n(&chunk, new permit_counter[chunk_size], __ATOMIC_RELEASE);
    }
    number = table.used++;
  }
  permit_counter& word = counter_at(number);
  word.capacity.store(capacity, std::memory_order_relaxed);
  word.throws.store(throws, std::memory_order_relaxed);
  word.logs_again_at.store(0, std::memory_order_relaxed);
  table.last_ticket += table.last_ticket == UINT32_MAX ? 2 : 1;
  word.reset(table.last_ticket);
  return number;
}

void give_back_counter(std::uint32_t number) noexcept {
  permit_table& table = permits();
  const std::lock_guard lock(table.mutex);
  table.free.push_back(number);
}

// An overflow is logged again after a pause of this length.
constexpr duration overflow_rest = duration::seconds(10);

enum class permit_state : std::uint8_t { reserved, full, gone };

bool has_counter(const actor_handle& actor, std::uint32_t number) noexcept {
  return __atomic_load_n(&actor.actor->permits, __ATOMIC_ACQUIRE) == number &&
         __atomic_load_n(&actor.actor->generation, __ATOMIC_ACQUIRE) == actor.generation;
}

constexpr std::uint32_t count_in(std::uint64_t state) noexcept {
  return static_cast<std::uint32_t>(state);
}

inline permit_state reserve(const actor_handle& to, bool is_urgent) noexcept {
  const std::uint32_t number = __atomic_load_n(&to.actor->permits, __ATOMIC_ACQUIRE);
  if (number == 0) {
    return permit_state::gone;
  }
  permit_counter& word = counter_at(number);
  std::atomic<std::uint64_t>& state = is_urgent ? word.urgent_state : word.state;
  std::uint64_t seen = state.load(std::memory_order_acquire);
  do {
    if (seen >> 32 == 0 || !has_counter(to, number)) {
      return permit_state::gone;
    }
    if (count_in(seen) >= word.capacity.load(std::memory_order_relaxed)) {
      return permit_state::full;
    }
  } while (!state.compare_exchange_weak(seen, seen + 1, std::memory_order_acq_rel,
                                        std::memory_order_acquire));
  return permit_state::reserved;
}

bool throws_when_full(const actor_handle& actor) noexcept {
  const std::uint32_t number = __atomic_load_n(&actor.actor->permits, __ATOMIC_ACQUIRE);
  return number != 0 && counter_at(number).throws.load(std::memory_order_relaxed) &&
         has_counter(actor, number);
}

inline void unreserve(const actor_handle& to, bool is_urgent) noexcept {
  const std::uint32_t number = __atomic_load_n(&to.actor->permits, __ATOMIC_ACQUIRE);
  if (number == 0) {
    return;
  }
  permit_counter& word = counter_at(number);
  std::atomic<std::uint64_t>& state = is_urgent ? word.urgent_state : word.state;
  std::uint64_t seen = state.load(std::memory_order_acquire);
  while (count_in(seen) != 0 && has_counter(to, number) &&
         !state.compare_exchange_weak(seen, seen - 1, std::memory_order_acq_rel,
                                      std::memory_order_acquire)) {
  }
}

// The reply to a blocked sender whose message was accepted. It is an error code without a value,
// because a value for a sender that no longer waits would become a dead letter.
struct accepted {};
constexpr errc accepted_code = errc::no_reply;

void resume_sender(ask_state* sender, errc failure) noexcept {
  if (begin_reply(sender, reply_operations_of<accepted>)) {
    send_reply(sender, failure);
  }
}

void accept(worker& worker, blocked_send& waiting) noexcept {
  envelope* message = std::exchange(waiting.message, nullptr);
  message->flags |= envelope::has_permit;
  worker.deliver(message);
  resume_sender(std::exchange(waiting.sender, nullptr), accepted_code);
}

// Gives free permits to blocked senders, in order.
inline void accept_blocked_sends(worker& worker, cell* actor, bool is_urgent) noexcept {
  std::list<blocked_send>& blocked = actor->rare->bound->class_of(is_urgent).blocked_sends;
  while (!blocked.empty() && reserve(handle_of(actor), is_urgent) == permit_state::reserved) {
    blocked_send first = std::move(blocked.front());
    blocked.pop_front();
    accept(worker, first);
  }
}

void refuse(worker& worker, blocked_send& waiting, dead_letter_reason reason) noexcept {
  ++worker.arrived;
  worker.to_dead_letters(std::exchange(waiting.message, nullptr), reason);
  resume_sender(std::exchange(waiting.sender, nullptr), errc::dead_target);
}

}  // namespace

blocked_send::~blocked_send() {
  if (message != nullptr) {
    to_dead_letters(nullptr, message, dead_letter_reason::system_terminated);
  }
  if (sender != nullptr) {
    resume_sender(sender, errc::system_terminated);
  }
}

void bind_mailbox(cell* actor, const mailbox& to) {
  auto made = std::make_unique<mailbox_bound>();
  made->capacity = to.capacity & ~counts_handled;
  const bool throws = to.overflow == overflow::throw_error;
  made->overflow = throws ? overflow::backpressure : to.overflow;
  made->counts_current = (to.capacity & counts_handled) != 0;
  if (made->overflow == overflow::backpressure) {
    made->record = take_counter(made->capacity, throws);
    __atomic_store_n(&actor->permits, made->record, __ATOMIC_RELEASE);
  }
  rare_data_of(actor).bound = std::move(made);
  actor->flags |= bounded;
}

void unbind_mailbox(worker& worker, cell* actor) noexcept {
  if ((actor->flags & bounded) == 0) {
    return;
  }
  mailbox_bound& bound = *actor->rare->bound;
  if (bound.record != 0) {
    counter_at(bound.record).reset(0);
  }
  for (bounded_class* const each : {&bound.urgent, &bound.ordinary}) {
    while (!each->blocked_sends.empty()) {
      blocked_send first = std::move(each->blocked_sends.front());
      each->blocked_sends.pop_front();
      refuse(worker, first, dead_letter_reason::stopped);
    }
  }
}

void free_bound(cell* actor) noexcept {
  if ((actor->flags & bounded) != 0 && actor->rare->bound->record != 0) {
    store(actor->permits, 0U);
    counter_at(actor->rare->bound->record).reset(0);
    give_back_counter(actor->rare->bound->record);
  }
}

// Logs a slow receiver once, until its mailbox has not overflowed for a while. The time is set
// before the line is written, because the line may be sent to the same receiver.
static void log_overflow(system_services& system, const actor_handle& actor) noexcept {
  const std::uint32_t number = __atomic_load_n(&actor.actor->permits, __ATOMIC_ACQUIRE);
  if (number == 0) {
    return;
  }
  permit_counter& word = counter_at(number);
  const std::int64_t now = system.now().count();
  constexpr std::string_view text =
      "a mailbox is full, its receiver is too slow: further messages become dead letters";
  if (now < word.logs_again_at.exchange(now + overflow_rest.count(), std::memory_order_relaxed)) {
    leave_out(system, log_level::warning, text);
    return;
  }
  try {
    system.log.write(log_level::warning, text,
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
        reserve(handle_of(actor), IsUrgent) != permit_state::reserved) {
      log_overflow(worker.system, handle_of(actor));
      return false;
    }
  } else if (bound.class_of(IsUrgent).waiting < bound.capacity) {
    ++bound.class_of(IsUrgent).waiting;
  } else if (bound.overflow == overflow::drop_new) {
    return false;
  } else {
    CASTY_ASSERT(bound.overflow == overflow::drop_oldest, "each overflow policy has a branch");
    envelope_queue& queue = IsUrgent ? front_of(actor).urgent : actor->mail;
    displaced =
        queue.take_first([](const envelope* each) { return each->kind == envelope_kind::counted; });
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
  } else {
    end_current(worker, actor);
    unreserve(handle_of(actor), true);
    accept_blocked_sends(worker, actor, true);
  }
}

void release_permit_of_message(worker& worker, cell* actor) noexcept {
  mailbox_bound& bound = *actor->rare->bound;
  if (bound.record == 0) {
    CASTY_ASSERT(bound.ordinary.waiting != 0, "a mailbox counts each of its messages once");
    --bound.ordinary.waiting;
  } else if (bound.counts_current) {
    end_current(worker, actor);
    bound.has_current = true;
  } else {
    unreserve(handle_of(actor), false);
    accept_blocked_sends(worker, actor, false);
  }
}

void end_current(worker& worker, cell* actor) noexcept {
  if (std::exchange(actor->rare->bound->has_current, false)) {
    unreserve(handle_of(actor), false);
    accept_blocked_sends(worker, actor, false);
  }
}

std::uint32_t waiting_at(const actor_handle& actor) noexcept {
  const std::uint32_t number = __atomic_load_n(&actor.actor->permits, __ATOMIC_ACQUIRE);
  if (number == 0 || !has_counter(actor, number)) {
    return 0;
  }
  return count_in(counter_at(number).state.load(std::memory_order_acquire));
}

void on_blocked_send(worker& worker, cell* actor, blocked_send& made) noexcept {
  const bool is_urgent = made.message->operations->is_urgent;
  if (actor == nullptr) {
    refuse(worker, made, dead_letter_reason::no_such_actor);
  } else if ((actor->flags & ending) != 0 || (actor->flags & bounded) == 0) {
    refuse(worker, made, dead_letter_reason::stopped);
  } else if (actor->rare->bound->class_of(is_urgent).blocked_sends.empty() &&
             reserve(handle_of(actor), is_urgent) == permit_state::reserved) {
    accept(worker, made);
  } else {
    actor->rare->bound->class_of(is_urgent).blocked_sends.push_back(std::move(made));
  }
}

bool try_acquire_permit(const actor_handle& to, bool is_urgent) noexcept {
  return reserve(to, is_urgent) != permit_state::full;
}

void prepare_message(const actor_handle& to, envelope* open) {
  open->tag = translate(to.table, open->tag);
  if ((to.table & may_be_full) != 0) {
    const bool is_urgent = open->kind == envelope_kind::urgent;
    open->flags = try_acquire_permit(to, is_urgent) ? envelope::has_permit : envelope::found_full;
    if (open->flags == envelope::found_full && throws_when_full(to)) {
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
    accept_blocked_sends(worker, actor, true);
    accept_blocked_sends(worker, actor, false);
  }
}

ask_state* block_until_permit(envelope* message, std::coroutine_handle<> waiting) {
  worker& worker = *worker::current();
  if (message->actor == worker.running) {
    discard(message);
    throw error(errc::mailbox_full, "an actor cannot wait for capacity in its own mailbox");
  }
  ask_state* block = open_ask(worker.running, reply_operations_of<accepted>);
  cancel_timeout(block);  // a blocked send has no timeout
  (void)await_reply(block, waiting);
  attach_trace(message);
  post(make_system_message<blocked_send>(system_message::blocked_send,
                                         {message->actor, message->generation, 0}, message, block));
  return block;
}

namespace {

// The callback of a sender that is not an actor.
struct blocked_send_end {
  void* callback;
  void (*then)(void* callback, errc failure);
};

void end_callback_send(ask_state* offered, errc failure) noexcept {
  const ask_handle taken(offered);
  auto* end = static_cast<blocked_send_end*>(offered->waiting);
  const auto [callback, then] = *end;
  free_block(end, sizeof(blocked_send_end));
  try {
    then(callback, failure == accepted_code ? errc{} : failure);
  } catch (...) {
    report_callback(offered);
  }
}

}  // namespace

void block_until_permit(envelope* message, void* callback,
                        void (*then)(void* callback, errc failure)) {
  auto* end = ::new (allocate_block(sizeof(blocked_send_end))) blocked_send_end{callback, then};
  ask_state* block =
      open_future(*home_of(message->actor), reply_operations_of<accepted>, duration::max());
  on_reply(block, end, &end_callback_send);
  post(make_system_message<blocked_send>(system_message::blocked_send,
                                         {message->actor, message->generation, 0}, message, block));
}

void end_blocked_send(ask_state* offered) noexcept { release_asker(offered); }

}  // namespace casty::detail
