/// @file
/// The traces of messages. Envelopes have no space for one, so a traced message has a flag, and a
/// table of the process keeps its context.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include "runtime/state/cell.hpp"

namespace casty::detail {

/// In `envelope::flags`.
inline constexpr std::uint8_t traced_flag = 128;
/// In `envelope::flags`: see identified_requests.hpp.
inline constexpr std::uint8_t carrier_flag = 32;
/// A message keeps these flags on its way to another worker.
inline constexpr std::uint8_t travelling_flags =
    envelope::mailbox_flags | envelope::of_ask | envelope::from_shard | carrier_flag | traced_flag;

/// Tests bits of the kind and of the flags with one instruction.
template <std::uint8_t OfKind, std::uint8_t OfFlags>
[[nodiscard, gnu::always_inline]] inline bool has_any_bit(const envelope* queued) noexcept {
  static_assert(offsetof(envelope, flags) == offsetof(envelope, kind) + 1);
  constexpr auto mask = std::bit_cast<std::uint16_t>(std::array<std::uint8_t, 2>{OfKind, OfFlags});
  std::uint16_t both = 0;
  std::memcpy(&both, reinterpret_cast<const char*>(queued) + offsetof(envelope, kind),
              sizeof(both));
  return (both & mask) != 0;
}

/// True for an envelope that is traced, is a carrier, or is not of kind `message`.
[[nodiscard, gnu::always_inline]] inline bool is_special(const envelope* queued) noexcept {
  return has_any_bit < 255, traced_flag | carrier_flag > (queued);
}

/// Gives a message the trace of this thread.
void attach_current_trace(envelope* message) noexcept;
inline void attach_trace(envelope* message) noexcept {
  if (current_trace.is_active()) [[unlikely]] {
    attach_current_trace(message);
  }
}
/// Takes the trace from a message that has the flag.
trace_context detach_trace(envelope* message) noexcept;

/// Keeps the trace of this thread for the message that a pipe of `actor` will make.
void keep_trace_of_pipe(cell* actor, const pipe* mapper) noexcept;
/// @param made  The message of the pipe; may be null.
void attach_trace_of_pipe(cell* actor, const pipe* mapper, envelope* made) noexcept;

/// Begins a trace for the next message of this thread, in the configured share of all calls.
void sample_trace(system_services& system) noexcept;

}  // namespace casty::detail
