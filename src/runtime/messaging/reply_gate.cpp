#include "runtime/messaging/reply_gate.hpp"

#include <atomic>
#include <utility>

#include "runtime/messaging/ask.hpp"
#include "runtime/state/system_message.hpp"

namespace casty::detail {

bool pass_gates(ask_state* block) noexcept {
  const std::atomic_ref word(block->holders);
  std::uint32_t seen = word.load(std::memory_order_acquire);
  while ((seen & holder_bits::gates) != 0) {
    if (word.compare_exchange_weak(seen, seen | holder_bits::parked, std::memory_order_acq_rel)) {
      return false;
    }
  }
  if ((seen & holder_bits::refused) != 0 && block->failure == errc{}) {
    destroy_reply(block);
    block->failure = errc::persist_failed;
  }
  return true;
}

void reply_gate::close(ask_state* block) noexcept {
  block_ = block;
  if (block != nullptr) {
    std::atomic_ref(block->holders).fetch_add(holder_bits::gate + 1, std::memory_order_relaxed);
  }
}

// A parked reply keeps its reference, and so its holder.
void reply_gate::end(std::uint32_t refusal) noexcept {
  ask_state* const block = std::exchange(block_, nullptr);
  const std::atomic_ref word(block->holders);
  std::uint32_t seen = word.load(std::memory_order_relaxed);
  std::uint32_t next = 0;
  do {
    next = (seen - holder_bits::gate - 1) | refusal;
    next &= (next & holder_bits::gates) == 0 ? ~holder_bits::parked : UINT32_MAX;
  } while (!word.compare_exchange_weak(seen, next, std::memory_order_acq_rel));
  if ((seen & ~next & holder_bits::parked) != 0) {
    send_reply(block, block->failure);
  } else if ((next & holder_bits::holders) == 0) {
    free_envelope(&block->head);
  }
}

void reply_gate::defer(cell* actor) {
  envelope* const deferred = make_system_message<reply_gate>(system_message::call, {});
  payload_of<reply_gate>(deferred).block_ = std::exchange(block_, nullptr);
  actor->rare->deferred_replies.push(deferred);
}

// Replies are never system messages.
bool reply_gate::end_deferred(envelope* deferred, bool opens) noexcept {
  if (deferred->kind != envelope_kind::system) {
    return false;
  }
  if (opens) {
    payload_of<reply_gate>(deferred).open();
  }
  discard(deferred);
  return true;
}

}  // namespace casty::detail
