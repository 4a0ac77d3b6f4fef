/// @file
/// An ask whose reply need not wait for a turn of the asking actor: the replier passes it on.
///
/// A failure always goes to the asker, as with any piped ask. The bit `holder_bits::shortcut`
/// decides who gets a reply:
///
///  1. The bit is set when the ask is opened, and nobody sets it again.
///  2. A replier that clears the bit owns the shortcut, and gives it the reply.
///  3. An asker that clears the bit owns the shortcut, and gets the reply through its pipe.
#pragma once

#include <atomic>
#include <cstdint>

#include "casty/core/detail/ask_state.hpp"
#include "runtime/messaging/reply_gate.hpp"

namespace casty::detail {

struct reply_shortcut {
  /// Moves the reply out of the ask, on the thread of the replier, and ends the shortcut.
  void (*take)(reply_shortcut* self, ask_state* replied) noexcept;
};

/// Opens a piped ask without a timeout. It has one reference for its `reply_to`, and the caller is
/// a holder.
///
/// @param asker  The caller runs that actor, or holds its worker.
[[nodiscard]] ask_state* open_ask_with_shortcut(cell* asker, const reply_operations& operations,
                                                pipe* mapper, reply_shortcut* shortcut);

[[nodiscard]] inline bool has_shortcut(const ask_state* block) noexcept {
  return (__atomic_load_n(&block->holders, __ATOMIC_ACQUIRE) & holder_bits::shortcut) != 0;
}

/// Clears the bit. Null if the other side has done that before.
[[nodiscard]] inline reply_shortcut* claim_shortcut(ask_state* block) noexcept {
  const bool is_claimed =
      has_shortcut(block) && (std::atomic_ref(block->holders)
                                  .fetch_and(~holder_bits::shortcut, std::memory_order_acq_rel) &
                              holder_bits::shortcut) != 0;
  // Until then, the ask has no timer.
  return is_claimed ? reinterpret_cast<reply_shortcut*>(block->timer.previous) : nullptr;
}

/// Ends the asker's side of an ask whose replier has claimed the shortcut.
void forget_taken(ask_state* block) noexcept;

}  // namespace casty::detail
