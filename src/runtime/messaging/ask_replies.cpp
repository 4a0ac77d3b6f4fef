// The way of a reply from its `reply_to` to the asker. ask.hpp declares these functions.
#include <coroutine>
#include <exception>
#include <optional>
#include <string_view>

#include "core/assert.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_resumption.hpp"
#include "runtime/messaging/dead_letters.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/messaging/fan_out.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/messaging/reply_gate.hpp"
#include "runtime/messaging/reply_shortcut.hpp"
#include "runtime/state/own_messages.hpp"

namespace casty::detail {

namespace {

[[nodiscard]] bool has_reply(const ask_state* block) noexcept { return block->failure == errc{}; }

// True if a coroutine of the running actor waits for the reply. To hold the reply until the handler
// has ended would block both.
[[nodiscard]] bool is_awaited_by(const cell* running, const ask_state* block) noexcept {
  const actor_handle asker{block->head.actor, block->head.generation, 0};
  return !block->of_thread && asker == handle_of(running) && block->phase == ask_phase::awaited;
}

// Drops one reference of a `reply_to`. True if it was the last one.
[[nodiscard]] bool was_last_reference(ask_state* block) noexcept {
  return __atomic_load_n(&block->ref_count, __ATOMIC_ACQUIRE) == 1 ||
         __atomic_fetch_sub(&block->ref_count, 1, __ATOMIC_ACQ_REL) == 1;
}

// Not inlined: most asks have a reply when their last `reply_to` ends.
[[gnu::noinline]] void explain_dropped_ask(ask_state* block) noexcept {
  // An exception cannot be read while it unwinds the stack.
  std::optional<reason_scope> explained;
  if (std::uncaught_exceptions() != 0 && block->failure == errc::no_reply &&
      reason_scope::current().empty()) {
    explained.emplace("an exception has destroyed its reply_to");
  }
  attach_reason(block, block->failure);
}

// All cases of `deliver_reply`. Not inlined: the common case needs no stack frame.
[[gnu::noinline]] void deliver_reply_slowly(worker& worker, ask_state* block) noexcept {
  cell* actor = block->head.actor;
  const ask_phase phase = block->phase;
  if (phase >= ask_phase::expired) [[unlikely]] {
    if (phase == ask_phase::gathered) {
      deliver_part(block);
      return;
    }
    reply_to_dead_letters(block);
    destroy_reply(block);
    if (phase == ask_phase::expired) {
      // The asker still holds the block, and releases it later.
      block->failure = errc::timeout;
      block->phase = ask_phase::ready;
    } else {
      log_unseen_failure(block);
      release_holder(block);
    }
    return;
  }
  cancel_timeout(block);
  block->phase = ask_phase::ready;
  if (phase == ask_phase::awaited && is_asker_alive(block)) {
    schedule_resume(worker, actor, std::coroutine_handle<>::from_address(block->waiting));
  } else if (phase == ask_phase::piped) {
    worker.enqueue(actor, &block->head);
  }
}

[[gnu::always_inline]] inline void send_to_asker(ask_state* block) noexcept {
  if (__atomic_load_n(&block->head.actor->owner, __ATOMIC_ACQUIRE) == current_inbox) [[likely]] {
    deliver_reply(*current_worker, block);
  } else {
    post_to_other_worker(&block->head);
  }
}

// An actor that defers its replies would hold back the reply that the shortcut passes on.
[[nodiscard]] bool takes_shortcut(ask_state* block) noexcept {
  reply_shortcut* const shortcut =
      has_reply(block) && holding_actor() == nullptr ? claim_shortcut(block) : nullptr;
  if (shortcut == nullptr) {
    return false;
  }
  shortcut->take(shortcut, block);
  destroy_reply(block);
  if (was_last_reference(block)) {
    release_holder(block);
  }
  return true;
}

// All cases of `send_reply`. Not inlined: the common case needs no stack frame.
[[gnu::noinline]] void send_reply_slowly(ask_state* block) noexcept {
  if (__atomic_load_n(&block->holders, __ATOMIC_RELAXED) > holder_bits::holders) {
    if (!pass_gates(block) || takes_shortcut(block)) {
      return;
    }
  }
  if (block->of_thread) {
    complete_future(block);
    if (was_last_reference(block)) {
      release_holder(block);
    }
    return;
  }
  // The block needs a holder while the reply is on its way. The references share one holder. The
  // last reference hands this holder over to the reply. An earlier reference adds another holder.
  if (__atomic_load_n(&block->ref_count, __ATOMIC_ACQUIRE) != 1) {
    add_holder(block);
    if (__atomic_fetch_sub(&block->ref_count, 1, __ATOMIC_ACQ_REL) == 1) {
      release_holder(block);
    }
  }
  send_to_asker(block);
}

}  // namespace

void destroy_reply(ask_state* block) noexcept {
  if (has_reply(block) && block->head.operations->destroy != nullptr) {
    block->head.operations->destroy(payload_address(&block->head));
  }
}

void deliver_reply(worker& worker, ask_state* block) noexcept {
  cell* const actor = block->head.actor;
  if (block->phase != ask_phase::awaited || !block->has_timeout || block->home != worker.inbox ||
      block == worker.stats.timed_ask || !is_asker_alive(block) || actor->rare->resume.size() != 0)
      [[unlikely]] {
    deliver_reply_slowly(worker, block);
    return;
  }
  // The phase is written last, because a compiler reloads all other fields after a store of a byte.
  schedule_resume(worker, actor, std::coroutine_handle<>::from_address(block->waiting));
  timer_wheel::withdraw(block->timer);
  block->has_timeout = false;
  block->phase = ask_phase::ready;
}

bool refuse_second_reply(ask_state* block, const message_operations& operations) noexcept {
  refuse_reply(block->home, operations);
  drop_reference(block);
  return false;
}

void finish_reply(ask_state* block, errc failure) noexcept {
  cell* holder = holding_actor();
  if (holder != nullptr && !is_awaited_by(holder, block)) [[unlikely]] {
    block->failure = failure;
    holder->rare->deferred_replies.push(&block->head);
  } else {
    send_reply(block, failure);
  }
}

void send_awaited(ask_state* block) noexcept {
  cell* holder = holding_actor();
  if (holder == nullptr) [[likely]] {
    return;
  }
  const auto is_reply = [block](const envelope* each) { return each == &block->head; };
  if (holder->rare->deferred_replies.take_first(is_reply) != nullptr) {
    send_reply(block, block->failure);
  }
}

void send_reply(ask_state* block, errc failure) noexcept {
  block->failure = failure;
  if (__atomic_load_n(&block->holders, __ATOMIC_RELAXED) > holder_bits::holders ||
      block->of_thread || __atomic_load_n(&block->ref_count, __ATOMIC_ACQUIRE) != 1) [[unlikely]] {
    send_reply_slowly(block);
  } else {
    send_to_asker(block);
  }
}

void add_reference(ask_state* block) noexcept {
  __atomic_fetch_add(&block->ref_count, 1, __ATOMIC_RELAXED);
}

void drop_reference(ask_state* block) noexcept {
  CASTY_ASSERT(__atomic_load_n(&block->ref_count, __ATOMIC_ACQUIRE) != 0,
               "each copy of a reply_to is dropped once");
  if (!was_last_reference(block)) {
    return;
  }
  if (__atomic_load_n(&block->has_replier, __ATOMIC_ACQUIRE) != 0) {
    release_holder(block);
    return;
  }
  block->failure = drop_error();
  explain_dropped_ask(block);
  if (block->of_thread) {
    complete_future(block);
    release_holder(block);
  } else {
    post(&block->head);
  }
}

void reply_to_dead_letters(ask_state* block) noexcept {
  const auto& reply = static_cast<const reply_operations&>(*block->head.operations);
  if (has_reply(block) && block->phase != ask_phase::outrun && !is_journal_reply(reply)) {
    refuse_reply(block->home, reply);
  }
}

// The loss of a request is logged where it happens, and so is the end of a system.
void log_unseen_failure(const ask_state* block) noexcept {
  const errc failure = block->failure;
  const std::string_view request =
      static_cast<const reply_operations*>(block->head.operations)->request;
  if (failure == errc{} || failure == errc::dead_target || failure == errc::system_terminated ||
      request.empty() || block->phase == ask_phase::outrun) {
    return;
  }
  use_system_of(*block->home, [&](system_services& system) {
    if (!system.is_terminating) {
      log_limited(system, system.measures.unseen_failure_log, log_level::info,
                  "a request has failed, and its sender has discarded the result",
                  {{"request", request}, {"reason", to_string(failure)}});
    }
  });
}

[[gnu::noinline]] void refuse_reply(worker_inbox* home,
                                    const message_operations& operations) noexcept {
  if (worker* worker = worker::current()) {
    count_refused(*worker, operations.name);
  } else {
    send_to(*home, make_system_message<refused_reply>(system_message::refused, actor_handle{},
                                                      operations.name));
  }
}

}  // namespace casty::detail
