/// @file
/// Holds the reply to an ask that an event-sourced handler passes on, until its events are durable.
///
/// Any thread may reply as soon as the handler has sent the `reply_to`. So the gate closes before
/// the handler runs. Its state is in the upper bits of `ask_state::holders`, and each closed gate
/// is a holder, too. Several gates are closed while an ask passes through several entities.
#pragma once

#include <cstdint>

#include "casty/core/detail/ask_state.hpp"
#include "runtime/state/cell.hpp"

namespace casty::detail {

struct holder_bits {
  static constexpr std::uint32_t gate = 1U << 16U;  // the unit of their count
  static constexpr std::uint32_t holders = gate - 1;
  static constexpr std::uint32_t shortcut = 1U << 29U;  // see reply_shortcut.hpp
  static constexpr std::uint32_t parked = 1U << 30U;    // the reply waits for the last gate
  static constexpr std::uint32_t refused = 1U << 31U;   // a commit has failed; it stays set
  static constexpr std::uint32_t gates = shortcut - gate;
};

/// For `send_reply`, if any of the upper bits is set. Turns a refused reply into a failure.
///
/// @returns  False if the reply stays behind a gate.
[[nodiscard]] bool pass_gates(ask_state* block) noexcept;

/// The gate around one handler. Destruction refuses the reply, unless the gate was ended before.
///
/// @thread  The thread of the actor.
class reply_gate {
 public:
  reply_gate() = default;
  reply_gate(const reply_gate&) = delete;
  reply_gate& operator=(const reply_gate&) = delete;
  ~reply_gate() {
    if (block_ != nullptr) {
      end(holder_bits::refused);
    }
  }

  /// @param block  The running actor has a `reply_to` of it. Null: the gate stays open.
  void close(ask_state* block) noexcept;
  /// Null unless the gate is closed.
  [[nodiscard]] const ask_state* ask() const noexcept { return block_; }
  void open() noexcept { end(0); }
  /// Moves the gate among the deferred replies of the actor. It opens when these are released.
  void defer(cell* actor);
  /// Ends a deferred gate, and frees its envelope. False for another envelope.
  [[nodiscard]] static bool end_deferred(envelope* deferred, bool opens) noexcept;

 private:
  void end(std::uint32_t refusal) noexcept;

  ask_state* block_ = nullptr;
};

}  // namespace casty::detail
