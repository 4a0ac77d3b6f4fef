/// @file
/// Checks that the names of the events in a protocol are unique. Otherwise a stored name would be
/// ambiguous.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/meta/type_list.hpp"
#include "casty/wire/schema.hpp"

namespace casty {

// diagnostic
/// Diagnostic for a protocol in which two events have the same name. Current names and those in
/// `casty::schema<Event>::former_names` are compared.
template <class First, class Second>
struct two_events_of_one_name : detail::diagnostic {
  static_assert(detail::is_free_of<two_events_of_one_name>,
                "casty::on_event: two events have the same current or former name; give them "
                "distinct names in casty::schema");
};

namespace detail {

template <class Event>
consteval std::size_t count_of_names() {
  if constexpr (requires { schema<Event>::former_names; }) {
    return 1 + std::size(schema<Event>::former_names);
  } else {
    return 1;
  }
}

struct names_clash {
  std::size_t first;
  std::size_t second;  // equal to `first` if there is no clash
};

template <class... Events>
consteval names_clash clash_of_names() {
  struct owned {
    std::string_view name;
    std::size_t owner;
  };
  std::array<owned, (count_of_names<Events>() + ... + 0)> owned_names{};
  std::size_t used = 0;
  std::size_t owner = 0;
  const auto add = [&]<class Event>() {
    owned_names[used++] = {wire::name_of<Event>, owner};
    if constexpr (requires { schema<Event>::former_names; }) {
      for (const std::string_view former : schema<Event>::former_names) {
        owned_names[used++] = {former, owner};
      }
    }
    ++owner;
  };
  (add.template operator()<Events>(), ...);
  for (std::size_t item = 0; item < owned_names.size(); ++item) {
    for (std::size_t other = item + 1; other < owned_names.size(); ++other) {
      if (owned_names[item].owner != owned_names[other].owner &&
          owned_names[item].name == owned_names[other].name) {
        return {owned_names[item].owner, owned_names[other].owner};
      }
    }
  }
  return {0, 0};
}

template <class Events>
inline constexpr names_clash clash_among = {0, 0};
template <class... Events>
inline constexpr names_clash clash_among<meta::type_list<Events...>> =
    detail::clash_of_names<Events...>();

template <class Events>
inline constexpr bool has_clear_names = clash_among<Events>.first == clash_among<Events>.second;

template <class Events>
two_events_of_one_name<meta::at<Events, clash_among<Events>.first>,
                       meta::at<Events, clash_among<Events>.second>>
    explain_clash(Events);

}  // namespace detail

}  // namespace casty
