/// @file
/// The calls with which asks and futures notify a fan-out: see casty/runtime/detail/fan_out.hpp.
#pragma once

#include <string>
#include <vector>

#include "casty/core/detail/ask_state.hpp"
#include "runtime/messaging/ask_errors.hpp"

namespace casty::detail {

[[nodiscard]] inline bool is_fan_out(const ask_state* block) noexcept {
  return static_cast<const reply_operations*>(block->head.operations)->is_fan_out;
}

/// Takes the reply or the failure of a part that an actor has asked.
[[gnu::noinline]] void deliver_part(ask_state* part) noexcept;
/// Lets the receivers of all parts see a new timeout of the whole.
void show_timeout_to_parts(ask_state* whole, duration timeout) noexcept;
/// Fails the parts that the asker has sent to itself, because it begins to await the whole.
void refuse_parts_to_asker(ask_state* whole) noexcept;
/// Completes the whole with the replies so far; the other parts fail with `failure`. Does nothing
/// if another thread has begun to complete it.
[[gnu::noinline]] void expire_fan_out(ask_state* whole, errc failure) noexcept;
/// Releases the parts of a whole that its asker has given up. This frees the whole of an actor.
[[gnu::noinline]] void abandon_fan_out(ask_state* whole, bool keeps_deadline) noexcept;

/// The first open parts without whose end the whole can only time out: those of an `ask_all`, or
/// the last one of an `ask_any`.
[[nodiscard]] std::vector<awaited_reply> describe_needed_parts(system_services& system,
                                                               const ask_state* whole);

/// " to any of 3 targets"
[[nodiscard]] std::string targets_text_of(const ask_state* whole);
/// The reason why a completed whole has failed; may be empty.
[[nodiscard]] std::string fan_out_reason_of(const ask_state* whole);

}  // namespace casty::detail
