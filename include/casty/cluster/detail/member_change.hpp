/// @file
/// The events of `clustered_actor_system::subscribe_members`, and their delivery to a subscriber.
#pragma once

#include <functional>
#include <memory>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "casty/cluster/members.hpp"
#include "casty/runtime/events.hpp"

namespace casty::detail {

using member_change = std::variant<member_up, member_left, member_removed, unreachable_member,
                                   reachable_member, leader_changed, removed_from_cluster>;
using member_subscriber = std::function<void(const member_change&)>;

template <class Callback>
using event_of_callback = typename callback_event<Callback>::type;

template <class Callback>
inline constexpr bool takes_member_change =
    std::is_constructible_v<member_change, std::in_place_type_t<event_of_callback<Callback>>>;

// `subscribe_members` reports a callback of another event.
template <class Callback>
void call_for_its_event(Callback& callback, const member_change& change) {
  if constexpr (takes_member_change<Callback>) {
    if (const auto* const found = std::get_if<event_of_callback<Callback>>(&change)) {
      callback(*found);
    }
  }
}

// The callbacks are shared, because `std::function` copies and a callback may only move.
template <class... Callbacks>
[[nodiscard]] member_subscriber callbacks_as_subscriber(Callbacks... callbacks) {
  return [held = std::make_shared<std::tuple<Callbacks...>>(std::move(callbacks)...)](
             const member_change& change) {
    std::apply([&](auto&... each) { (detail::call_for_its_event(each, change), ...); }, *held);
  };
}

template <class Protocol>
[[nodiscard]] member_subscriber actor_as_subscriber(actor_ref<Protocol> actor) {
  return [actor](const member_change& change) {
    std::visit(
        [&]<class Event>(const Event& event) {
          if constexpr (accepts<Protocol, Event>) {
            ref_access::reply<Event>(ref_access::get(actor_ref<Event>(actor)), Event(event));
          }
        },
        change);
  };
}

}  // namespace casty::detail
