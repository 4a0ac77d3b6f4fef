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

// Takes a list, because clang limits a fold to 256 operands.
consteval std::size_t sum_of_counts(std::initializer_list<std::size_t> counts) {
  std::size_t sum = 0;
  for (const std::size_t each : counts) {
    sum += each;
  }
  return sum;
}

struct names_clash {
  std::size_t first;
  std::size_t second;  // equal to `first` if there is no clash
};

template <class... Events>
consteval names_clash clash_of_names() {
  struct owned {
    std::uint64_t hash;
    std::string_view name;
    std::size_t owner;
  };
  constexpr std::size_t count = detail::sum_of_counts({count_of_names<Events>()...});
  // A hash table with linear probing, so that the work grows linearly. At least half stays free.
  std::array<owned, 2 * count + 1> table{};
  std::array<bool, 2 * count + 1> is_used{};
  names_clash clash{0, 0};
  std::size_t owner = 0;
  const auto add_name = [&](std::string_view name) {
    const std::uint64_t hash = wire::fingerprint_of_text(name);
    std::size_t at = hash % table.size();
    for (; is_used[at]; at = (at + 1) % table.size()) {
      if (table[at].hash == hash && table[at].name == name && clash.first == clash.second) {
        clash = {table[at].owner, owner};
      }
    }
    is_used[at] = true;
    table[at] = {hash, name, owner};
  };
  const auto add = [&]<class Event>() {
    add_name(wire::name_of<Event>);
    if constexpr (requires { schema<Event>::former_names; }) {
      for (const std::string_view former : schema<Event>::former_names) {
        add_name(former);
      }
    }
    return ++owner;
  };
  (void)std::initializer_list<std::size_t>{add.template operator()<Events>()...};
  return clash;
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
