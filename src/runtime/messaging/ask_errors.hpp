/// @file
/// Describes actors and requests for the texts of errors.
#pragma once

#include <string>
#include <string_view>

#include "casty/runtime/ask.hpp"

namespace casty::detail {

/// Also finds the path of an actor that has stopped, if it had a name and few others have stopped
/// since.
[[nodiscard]] std::string path_text_of(const actor_handle& actor);

/// Writes a text into the block of an ask. Errors contain it after the name of the request. The
/// operations of the ask have `lookup_target_bytes` more for it; a longer text is cut.
void describe_request(ask_state* block, std::string_view text) noexcept;

/// Stores the reason why another node cannot be reached. Errors of lookups that time out contain
/// the reason, until an empty one is stored.
/// @thread  Any.
void note_unreachable(std::string_view node, std::string_view reason);

}  // namespace casty::detail
