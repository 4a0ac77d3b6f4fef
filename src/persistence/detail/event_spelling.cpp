#include "casty/persistence/detail/event_spelling.hpp"

#include <algorithm>
#include <cstddef>
#include <string>

#include "wire/label_marks.hpp"
#include "wire/spelling.hpp"

namespace casty::detail {

namespace {

// The offset of a projection would pass a skipped event for good.
[[noreturn]] void throw_other_spelling(std::string_view stored, std::string_view own) {
  throw error(errc::unknown_type,
              "the event " + std::string(stored) + " looks like another compiler's name for " +
                  std::string(own) +
                  "; add it to casty::schema<Type>::former_names, or, if these are two types, "
                  "set casty::schema<Type>::name to the present name");
}

}  // namespace

std::optional<stored_value> respell_event(const stored_value& stored,
                                          std::span<const wire::detail::spelled_text> events,
                                          unknown_events unknown,
                                          std::span<const std::string_view> descriptions) {
  const wire::type_label& label = stored.type.label();
  const std::string_view unqualified = label.name.substr(label.name.rfind(':') + 1);
  for (std::size_t at = 0; at < descriptions.size(); ++at) {
    const wire::detail::spelled_text& own = events[at];
    if (own.text.ends_with(unqualified) && wire::may_be_name_from_clang(own, label.name) &&
        wire::differ_only_in_namespaces(descriptions[at],
                                        wire::schema_without_mark(label.description))) {
      throw_other_spelling(label.name, own.text);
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
      throw_other_spelling(label.name, own.text);
    }
    wire::warn_of_assumed(own.text, label.name);
  }
  return stored_value{stored_type({own.text, label.version, label.description}), stored.bytes};
}

}  // namespace casty::detail
