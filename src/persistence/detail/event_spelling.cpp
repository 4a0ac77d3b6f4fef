#include "casty/persistence/detail/event_spelling.hpp"

#include <algorithm>

#include "wire/spelling.hpp"

namespace casty::detail {

std::optional<stored_value> respell_event(const stored_value& stored,
                                          std::span<const wire::detail::spelled_text> events,
                                          unknown_events unknown) {
  const wire::type_label& label = stored.type.label();
  const std::string_view unqualified = label.name.substr(label.name.rfind(':') + 1);
  // The first test spares a projection all allocations for the events of other protocols.
  const auto matches = [&](const wire::detail::spelled_text& each) {
    return each.text.ends_with(unqualified) && wire::respell(each, label.name).text == each.text;
  };
  if (std::ranges::count_if(events, matches) != 1) {
    return std::nullopt;
  }
  const wire::detail::spelled_text& own = *std::ranges::find_if(events, matches);
  if (wire::respell(own, label.name).is_assumed) {
    if (unknown == unknown_events::skipped) {
      wire::warn_of_skipped(own.text, label.name);
      return std::nullopt;
    }
    wire::warn_of_assumed(own.text, label.name);
  }
  return stored_value{stored_type({own.text, label.version, label.description}), stored.bytes};
}

}  // namespace casty::detail
