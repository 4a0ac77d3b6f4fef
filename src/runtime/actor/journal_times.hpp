/// @file
/// Times the operations of actors in their journals, and logs the slow ones.
#pragma once

#include <cstdint>
#include <string_view>

#include "runtime/state/cell.hpp"

namespace casty::detail {

[[nodiscard]] std::string_view name_of_operation(journal_operation operation) noexcept;

// For the actor, on its own thread. It has one operation at a time.

/// @param journal  The address of the `event_journal`.
void begin_journal_call(cell* actor, const void* journal, journal_operation operation);
/// Reads the clock for a call whose reply is pending. A call with an immediate reply saves that.
void time_pending_journal_call(cell* actor) noexcept;
/// Does nothing if no operation is open.
///
/// @param events  Those that a successful `persist` has stored.
/// @param error   Empty after a success.
void end_journal_call(cell* actor, std::uint64_t events, std::string_view error) noexcept;
/// A recovery has ended that has begun at `began`, in the journal of the last operation.
void note_recovery(cell* actor, std::int64_t began) noexcept;

}  // namespace casty::detail
