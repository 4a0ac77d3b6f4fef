/// @file
/// Finds the event of a protocol that another compiler has stored under another name.
#pragma once

#include <array>
#include <optional>
#include <span>

#include "casty/persistence/journal.hpp"
#include "casty/wire/detail/spelling.hpp"

namespace casty::detail {

template <class... Events>
inline constexpr std::array<wire::detail::spelled_text, sizeof...(Events)> spelled_events{
    {{wire::name_of<Events>, wire::detail::spelling_of<Events>}...}};

// A reader that skips unknown events assumes nothing: the journal may contain both types.
enum class unknown_events : bool { fail, skipped };

// A copy of `stored` with the name of the only one of `events` that it is another spelling of.
[[nodiscard]] std::optional<stored_value> respell_event(
    const stored_value& stored, std::span<const wire::detail::spelled_text> events,
    unknown_events unknown);

}  // namespace casty::detail
