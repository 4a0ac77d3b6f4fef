#include "casty/persistence/detail/event_spelling.hpp"

#include <algorithm>
#include <cstddef>
#include <string>

#include "wire/spelling.hpp"

namespace casty::detail {

namespace {

// The offset of a projection would pass a skipped event for good. But a namespace that does not
// look like a version is seldom inline, so it only causes a warning.
void check_skipped_twin(const wire::type_label& stored, const wire::detail::spelled_text& own) {
  const wire::respelled_text respelled = wire::respell(own, stored.name);
  if (respelled.is_assumed) {
    throw error(errc::unknown_type,
                "the event " + std::string(stored.name) +
                    " looks like another compiler's name for " + std::string(own.text) +
                    "; add it to casty::schema<Type>::former_names, or, if these are two types, "
                    "set casty::schema<Type>::name to the present name");
  }
  if (wire::may_be_name_from_clang(own, stored.name)) {
    wire::warn_of_skipped(own.text, stored.name);
  }
}

}  // namespace

std::optional<stored_value> respell_event(const stored_value& stored,
                                          std::span<const wire::detail::spelled_text> events,
                                          unknown_events unknown,
                                          std::span<const std::string_view> descriptions) {
  const wire::type_label& label = stored.type.label();
  const std::string_view unqualified = label.name.substr(label.name.rfind(':') + 1);
  for (std::size_t at = 0; at < descriptions.size(); ++at) {
    if (events[at].text.ends_with(unqualified) &&
        wire::differ_only_in_namespaces(descriptions[at], label.description)) {
      check_skipped_twin(label, events[at]);
    }
  }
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
