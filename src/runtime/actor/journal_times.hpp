/// @file
/// Times the operations of actors in their journals, and logs the slow ones.
#pragma once

#include <cstdint>
#include <string_view>

#include "casty/core/error.hpp"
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
void end_journal_call(cell* actor, std::uint64_t events, errc failure,
                      std::string_view reason = {}) noexcept;
/// For the failure of a call that is not timed.
void note_journal_failure(const void* journal, errc failure, std::string_view reason);
/// A recovery has ended that has begun at `began`, in the journal of the last operation.
void note_recovery(cell* actor, std::int64_t began) noexcept;

}  // namespace casty::detail
