/// @file
/// Detects that the journal has lost events which a projection has handled (decision 131).
#pragma once

#include <cstdint>
#include <string>

#include "sharding/storage/projection_offset.hpp"
#include "sharding/storage/storage_layout.hpp"

namespace casty::sharding {

/// A checksum of the entity, the sequence number and the bytes. It is never 0. Journals store it.
[[nodiscard]] std::uint64_t identity_of_event(const positioned_event& event) noexcept;

/// A restored journal gives the positions of its lost events to new ones, which the projection
/// would skip. The result resets a read model, so it is true only with one of two proofs:
///
///  - The position has another event than the one that was handled.
///  - A new marker gets a position that is not above it.
///
/// A missing event proves nothing, because it may have been deleted. Other bytes under the same
/// entity and sequence number count only if the stored offset is lost, too: an operator may have
/// edited the event, or a journal may convert events while it reads them.
///
/// @param layout  Outlives the task.
/// @throws        `casty::error` with the failure of the journal.
[[nodiscard]] task<bool> has_lost_handled_events(detail::cell* self, journal store,
                                                 const storage_layout* layout, std::uint32_t part,
                                                 std::string projection, handled_events handled);

}  // namespace casty::sharding
