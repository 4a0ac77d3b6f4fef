/// @file
/// The internals of asks: timeouts, replies, and their delivery to the asker.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "casty/core/detail/ask_state.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

[[nodiscard]] inline ask_state* ask_of(envelope* head) noexcept {
  return reinterpret_cast<ask_state*>(head);
}
[[nodiscard]] inline ask_state* ask_of(timer_node* timer) noexcept {
  return reinterpret_cast<ask_state*>(reinterpret_cast<unsigned char*>(timer) -
                                      offsetof(ask_state, timer));
}

// A timeout in 16 bits, for the text of its error: 14 bits are a number, the upper two its unit.
// If all bits are set, the timeout is too long to be shown.
inline constexpr std::int64_t timeout_units[] = {1'000, 1'000'000, 1'000'000'000, 60'000'000'000};
inline constexpr std::int64_t packed_timeout_max = (1 << 14) - 1;
[[nodiscard]] constexpr std::uint16_t pack_timeout(duration timeout) noexcept {
  unsigned unit = 0;
  while (unit < 3 && timeout.count() >= timeout_units[unit] * (packed_timeout_max + 1)) {
    ++unit;
  }
  const std::int64_t number =
      std::clamp<std::int64_t>(timeout.count() / timeout_units[unit], 0, packed_timeout_max);
  return static_cast<std::uint16_t>(unit << 14 | static_cast<unsigned>(number));
}

// Rounded up.
[[nodiscard]] constexpr duration unpack_timeout(std::uint16_t packed) noexcept {
  const std::int64_t number = packed & packed_timeout_max;
  return packed == UINT16_MAX ? duration::max()
                              : duration::nanoseconds((number + 1) * timeout_units[packed >> 14]);
}
// The timeout of an ask, rounded up. Any thread that holds a `reply_to` may call this.
[[nodiscard]] inline duration timeout_of(const ask_state* block) noexcept {
  return unpack_timeout(__atomic_load_n(&block->head.tag, __ATOMIC_RELAXED));
}

// Tells an actor that a piped future has ended, or that a piped ask has timed out.
struct piped_end {
  piped_end(pipe* mapping, ask_state* future, const ask_failure& error) noexcept
      : mapper(mapping), block(future), failure(error) {}
  piped_end(const piped_end&) = delete;
  piped_end& operator=(const piped_end&) = delete;
  ~piped_end();

  pipe* mapper;      // null after the end of its incarnation; used only by the actor's thread
  ask_state* block;  // of the future; null after a timeout
  ask_failure failure;
};

// A coroutine that waits for a future.
struct future_wait {
  actor_handle actor;
  std::coroutine_handle<> waiting;
  ask_state* block;
  bool cancelled = false;  // the coroutine was destroyed
};
struct future_wakeup {
  explicit future_wakeup(future_wait* waiting) noexcept : wait(waiting) {}
  future_wakeup(const future_wakeup&) = delete;
  future_wakeup& operator=(const future_wakeup&) = delete;
  ~future_wakeup();

  future_wait* wait;
};

// Asks the timekeeper to end a future at its deadline. Is one of the holders of its block.
struct future_timeout {
  explicit future_timeout(ask_state* ask) noexcept : block(ask) {}
  future_timeout(const future_timeout&) = delete;
  future_timeout& operator=(const future_timeout&) = delete;
  ~future_timeout();

  ask_state* block;
};

// Opens an ask of a thread, with one reference for the `reply_to`. The system may have terminated.
[[nodiscard]] ask_state* open_future(worker_inbox& home, const reply_operations& operations,
                                     duration deadline, const actor_handle& receiver = {});
// Changes the timeout of an actor's ask, on the worker that keeps the timeout: the actor has
// migrated.
struct changed_timeout {
  changed_timeout(ask_state* ask, duration span, bool is_deadline_kept = false) noexcept;
  changed_timeout(const changed_timeout&) = delete;
  changed_timeout& operator=(const changed_timeout&) = delete;
  ~changed_timeout();

  ask_state* block;
  duration timeout;     // from now; zero: none
  bool keeps_deadline;  // see `orphan_ask`
};
void change_timeout(worker& worker, const changed_timeout& change) noexcept;
// Tells an actor that has migrated that its ask has timed out.
struct forwarded_timeout {
  explicit forwarded_timeout(ask_state* ask) noexcept;
  forwarded_timeout(const forwarded_timeout&) = delete;
  forwarded_timeout& operator=(const forwarded_timeout&) = delete;
  ~forwarded_timeout();

  ask_state* block;
};
// The running actor destroys an ask that a coroutine may still wait for.
void forget_awaited(const ask_state* block) noexcept;
// Cancels the timeout of an actor's ask that has ended, or that has no time limit.
void cancel_timeout(ask_state* block) noexcept;
// Abandons an ask whose actor stops or restarts while it waits. The timer ends, but the receiver
// still sees the deadline, so that it can skip the request when it is late.
void orphan_ask(ask_state* block) noexcept;
void deliver_reply(worker& worker, ask_state* block) noexcept;
void expire_ask(worker& worker, ask_state* block) noexcept;
// Ends an ask whose timeout has passed. Runs on the worker of the asking actor.
void end_by_timeout(worker& worker, ask_state* block) noexcept;
void set_future_timeout(worker& worker, ask_state* block) noexcept;
// Ends a future early, because its system has terminated.
void abandon_future_timeout(ask_state* block) noexcept;
void wake_for_future(worker& worker, future_wait* wait) noexcept;
// Ends the piped asks and futures of an incarnation. Replies that are in the mailbox already
// produce no message any more.
void abandon_piped(cell* actor) noexcept;
// Ends one of them, whose mapper is not running. Its ask counts as discarded.
void discard_pipe(cell* actor, pipe* mapper) noexcept;
// The same for all that are a part of `ending`. Returns true if there was one.
bool discard_pipes(cell* actor, const ending_work& ending) noexcept;
// Destroys a reply that was in a mailbox.
void drop_piped_reply(ask_state* block) noexcept;
// Produces the message of a piped ask, in the turn of its actor. Null if the ask was abandoned,
// or if its mapper returns nothing.
[[nodiscard]] envelope* unwrap_piped_reply(cell* actor, envelope* message);
// Makes `mapper` end with the current incarnation of `actor`.
void link_pipe(cell* actor, pipe* mapper, envelope* holder);

// Like `finish_reply`, but the reply is never held. For the replies of the runtime.
void send_reply(ask_state* block, errc failure) noexcept;
// Called when the running handler begins to wait for a reply. If the handler itself has given that
// reply, and the reply is held until the handler ends, the reply is sent now. Otherwise the handler
// would wait for ever.
void send_awaited(ask_state* block) noexcept;
inline void add_holder(ask_state* block) noexcept {
  __atomic_fetch_add(&block->holders, 1, __ATOMIC_RELAXED);
}
void release_holder(ask_state* block) noexcept;
// For an ask that has ended after its asker has discarded it.
void log_unseen_failure(const ask_state* block) noexcept;
// False if the future has expired or was destroyed.
bool complete_future(ask_state* block) noexcept;
// True if `complete_future` would return false.
[[nodiscard]] bool is_future_abandoned(const ask_state* block) noexcept;
// The deadline of a future while its owner waits. 0 after its timeout, and otherwise INT64_MAX.
[[nodiscard]] std::int64_t awaited_until(const ask_state* block) noexcept;
// Like `on_reply`, but without a timer. False if the future has ended; `then` is not called.
[[nodiscard]] bool set_callback(ask_state* block, void* argument,
                                void (*then)(ask_state*, errc) noexcept) noexcept;
// True if that callback will never run. Otherwise the future is complete.
[[nodiscard]] bool withdraw_callback(ask_state* block, bool has_expired) noexcept;
void release_future(ask_state* block) noexcept;
void destroy_reply(ask_state* block) noexcept;
// A late reply, reported by a thread that runs no actors.
struct refused_reply {
  std::string_view name;
};
void count_refused(worker& worker, std::string_view name) noexcept;
// True if the ask belongs to `ctx.sleep`, and ends by its timeout, without a reply.
[[nodiscard]] bool is_sleep(const ask_state* block) noexcept;
// For the log: "GetBalance to /user/account".
[[nodiscard]] std::string text_of_awaited(const ask_state* block);
// Counts a late reply as a dead letter.
void reply_to_dead_letters(ask_state* block) noexcept;

}  // namespace casty::detail
