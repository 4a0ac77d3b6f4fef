/// @file
/// Finds the event of a protocol that another compiler has stored under another name.
#pragma once

#include <array>
#include <optional>
#include <span>
#include <string_view>

#include "casty/persistence/journal.hpp"
#include "casty/wire/detail/spelling.hpp"

namespace casty::detail {

template <class... Events>
inline constexpr std::array<wire::detail::spelled_text, sizeof...(Events)> spelled_events{
    {{wire::name_of<Events>, wire::detail::spelling_of<Events>}...}};

template <class... Events>
inline constexpr std::array<std::string_view, sizeof...(Events)> described_events{
    {wire::label_of<Events>.description...}};

// A reader that skips unknown events assumes nothing: the journal may contain both types.
enum class unknown_events : bool { fail, skipped };

// A copy of `stored` with the name of the only one of `events` that it is another spelling of.
//
// A reader that skips also passes the `descriptions` of `events`. If the name may be another
// spelling, but that is not certain, the function throws `casty::error` with unknown_type.
[[nodiscard]] std::optional<stored_value> respell_event(
    const stored_value& stored, std::span<const wire::detail::spelled_text> events,
    unknown_events unknown, std::span<const std::string_view> descriptions = {});

}  // namespace casty::detail
