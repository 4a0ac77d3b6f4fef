/// @file
/// The results of command handlers: events to persist, and the next behavior.
#pragma once

#include <iterator>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "casty/core/behavior.hpp"
#include "casty/core/protocol.hpp"
#include "casty/meta/type_list.hpp"

namespace casty {

namespace detail {

// The next behavior of the actor, if `then` has set one for `Protocol`. For `void`, only an
// outcome.
template <class Protocol>
struct next_of {
  behavior<Protocol> next = outcome::same;
};
template <>
struct next_of<void> {
  outcome next = outcome::same;
};

template <class Commands, class Events, class Parts>
class entity;

template <class Events>
struct any_event_of;
template <class... Events>
struct any_event_of<meta::type_list<Events...>> {
  using type = std::variant<Events...>;
};

}  // namespace detail

/// A variant over all events of a protocol.
template <class EventProtocol>
using any_event = typename detail::any_event_of<messages_of<EventProtocol>>::type;

/// The events that a command handler persists; made by `behaviors::persisted`.
template <class Protocol, class... Events>
class [[nodiscard]] persisted_events {
 public:
  explicit persisted_events(std::tuple<Events...> events, detail::next_of<Protocol> next = {})
      : events_(std::move(events)), next_(std::move(next)) {}

  /// Sets the outcome after the events are durable: `behaviors::stopped` or `restart`.
  [[nodiscard]] persisted_events<void, Events...> then(outcome next) && {
    return persisted_events<void, Events...>(std::move(events_), {next});
  }
  /// Sets the behavior after the events are durable. The actor is then no longer event-sourced.
  template <class Commands>
  [[nodiscard]] persisted_events<Commands, Events...> then(behavior<Commands> next) && {
    return persisted_events<Commands, Events...>(std::move(events_), {std::move(next)});
  }

 private:
  template <class, class>
  friend class effect;
  template <class, class, class>
  friend class detail::entity;

  std::tuple<Events...> events_;
  detail::next_of<Protocol> next_;
};

namespace detail {

template <class EventProtocol, class Made>
inline constexpr bool holds_foreign_event = false;
template <class EventProtocol, class Then, class... Events>
inline constexpr bool holds_foreign_event<EventProtocol, persisted_events<Then, Events...>> =
    !(meta::contains<messages_of<EventProtocol>, Events> && ...);

}  // namespace detail

/// The result type of a command handler that sometimes persists events and sometimes does not.
/// Contains events of `EventProtocol`, or an outcome.
///
/// @tparam Commands  The protocol of the actor. Needed only if a behavior follows.
template <class EventProtocol, class Commands = void>
class [[nodiscard]] effect {
 public:
  effect(outcome next) noexcept { next_.next = next; }
  /// Any number of events, including none.
  effect(std::vector<any_event<EventProtocol>> events, outcome next = outcome::same)
      : events_(std::move(events)) {
    next_.next = next;
  }
  /// Any number of events of the same type.
  template <class Event>
    requires meta::contains<messages_of<EventProtocol>, Event>
  effect(std::vector<Event> events, outcome next = outcome::same)
      : events_(std::make_move_iterator(events.begin()), std::make_move_iterator(events.end())) {
    next_.next = next;
  }

  template <class Then, class... Events>
    requires((meta::contains<messages_of<EventProtocol>, Events> && ...) &&
             (std::is_void_v<Then> || std::is_same_v<Then, Commands>))
  effect(persisted_events<Then, Events...> made) {
    next_.next = std::move(made.next_.next);
    events_.reserve(sizeof...(Events));
    std::apply([this](Events&... each) { (events_.emplace_back(std::move(each)), ...); },
               made.events_);
  }
  /// Converts an effect without a next behavior.
  template <class Other>
    requires(std::is_void_v<Other> && !std::is_void_v<Commands>)
  effect(effect<EventProtocol, Other> other) : events_(std::move(other.events())) {
    next_.next = std::move(other).next().as_outcome();
  }
  // diagnostic
  template <class EventsNotInTheProtocol>
    requires detail::holds_foreign_event<EventProtocol, EventsNotInTheProtocol>
  effect(EventsNotInTheProtocol) = delete;

  [[nodiscard]] std::vector<any_event<EventProtocol>>& events() noexcept { return events_; }
  [[nodiscard]] detail::behavior_base next() && {
    if constexpr (std::is_void_v<Commands>) {
      return detail::behavior_base(next_.next);
    } else {
      return std::move(next_.next);
    }
  }

 private:
  std::vector<any_event<EventProtocol>> events_;
  detail::next_of<Commands> next_;
};

namespace behaviors {

/// Persists events, in their order. Replies that the handler has sent are delivered after all
/// events are durable.
template <message... Events>
  requires(sizeof...(Events) > 0)
[[nodiscard]] persisted_events<void, Events...> persisted(Events... events) {
  return persisted_events<void, Events...>(std::tuple<Events...>(std::move(events)...));
}

}  // namespace behaviors

}  // namespace casty
