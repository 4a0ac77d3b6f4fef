/// @file
/// Rules for the handlers of commands and events, and functions that call them.
#pragma once

#include <type_traits>
#include <utility>

#include "casty/core/behaviors.hpp"
#include "casty/persistence/command_context.hpp"
#include "casty/persistence/effect.hpp"
#include "casty/runtime/context.hpp"

namespace casty::detail {

// Handlers of `Protocol`, before the type of their state is known.
template <class Protocol, class... Handlers>
struct handlers_of {
  using protocol = Protocol;
  using types = meta::type_list<Handlers...>;

  held_handlers<std::make_integer_sequence<unsigned, sizeof...(Handlers)>, Handlers...>
      handler_pack;
};

// Tags that take the place of the state, to select the rules for handlers.
template <class State>
struct event_state;
template <class State, class Events, class Commands>
struct command_state;

template <class State>
struct rules<event_state<State>> {
  using state = State;
  template <class Result, class Protocol>
  static constexpr bool allow = std::is_same_v<Result, State>;
};

template <class Result, class Events, class Commands>
inline constexpr bool is_effect = std::is_constructible_v<effect<Events, Commands>, Result>;
template <class Result, class Events, class Commands>
inline constexpr bool is_effect<task<Result>, Events, Commands> =
    is_effect<Result, Events, Commands>;

template <class State, class Events, class Commands>
struct rules<command_state<State, Events, Commands>> {
  using state = State;
  template <class Result, class Protocol>
  static constexpr bool allow = is_effect<Result, Events, Commands>;
};

template <class State, class Events, class Commands>
inline constexpr bool
    is_context<command_context<Commands>&, Commands, command_state<State, Events, Commands>> = true;

template <class Protocol, class Tag, class Handler>
concept takes_command_context =
    std::is_same_v<typename described<Protocol, Tag, Handler>::shape::first,
                   command_context<Protocol>&>;

// Maps each message to its handler, and to the position of the handler.
template <class Protocol, class Tag, class Handlers>
struct served_by;
template <class Protocol, class Tag, class... Handlers>
struct served_by<Protocol, Tag, meta::type_list<Handlers...>> {
  template <class Message>
  static constexpr auto position = static_cast<unsigned>(
      plan_of<Protocol, Tag, Handlers...>.handler_of[meta::index_of<messages_of<Protocol>,
                                                                    Message>]);
  template <class Message>
  using handler = meta::at<meta::type_list<Handlers...>, position<Message>>;
  static constexpr bool has_command_context =
      meta::any_of<takes_command_context<Protocol, Tag, Handlers>...>;
};

template <class Tag, class Protocol, class State, class Message, class... Ignored>
outcome call_handler(const ignore_t<Ignored...>&, actor_context<Protocol>&, const State&,
                     Message&) {
  return outcome::same;
}
template <class Tag, class Protocol, class State, class Message, class Handler>
auto call_handler(const otherwise_t<Handler>& other, actor_context<Protocol>& ctx, const State&,
                  Message&) {
  if constexpr (std::is_invocable_v<const Handler&>) {
    return other.handler();
  } else {
    return other.handler(ctx);
  }
}
template <class Tag, class Protocol, class State, class Message, class Handler>
auto call_handler(const Handler& handler, actor_context<Protocol>& ctx, const State& state,
                  Message& message) {
  using form = typename described<Protocol, Tag, Handler>::shape;
  using parameter = typename form::parameter;
  if constexpr (form::takes_context && form::takes_state) {
    return handler(static_cast<typename form::first>(ctx), state,
                   static_cast<parameter&&>(message));
  } else if constexpr (form::takes_context) {
    return handler(static_cast<typename form::first>(ctx), static_cast<parameter&&>(message));
  } else if constexpr (form::takes_state) {
    return handler(state, static_cast<parameter&&>(message));
  } else {
    return handler(static_cast<parameter&&>(message));
  }
}

}  // namespace casty::detail
