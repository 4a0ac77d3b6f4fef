/// @file
/// Rules for the handlers of commands and events.
#pragma once

#include <type_traits>
#include <utility>

#include "casty/core/behaviors.hpp"
#include "casty/core/detail/diagnostic.hpp"
#include "casty/persistence/command_context.hpp"
#include "casty/persistence/effect.hpp"
#include "casty/runtime/context.hpp"

namespace casty::detail {

// Handlers of `Protocol`, before the type of their state is known.
template <class Protocol, class... Handlers>
struct handlers_of {
  using protocol = Protocol;
  using flat = flat_handlers<class_of_member, Handlers...>;
  using types = typename flat::types;

  typename flat::group handler_pack;
};

// Tags that take the place of the state, to select the rules for handlers.
template <class State>
struct event_state;
template <class State, class Events, class Commands>
struct command_state;

template <class State>
struct rules<event_state<State>> {
  using state = State;
  using passed_state = State&;
  static constexpr bool has_context = false;
  static constexpr bool adds_same = false;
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
  using passed_state = const State&;
  static constexpr bool has_context = true;
  static constexpr bool adds_same = true;
  template <class Result, class Protocol>
  static constexpr bool allow = is_effect<Result, Events, Commands>;
};

template <class State, class Events, class Commands>
inline constexpr bool
    is_context<command_context<Commands>&, Commands, command_state<State, Events, Commands>> = true;

template <class Protocol, class Tag, class Handler>
concept takes_command_context =
    std::is_same_v<typename described<Protocol, Tag, Handler>::shape::first,
                   command_context<Protocol>&> ||
    described<Protocol, Tag, Handler>::has_command_context;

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
  template <class Message>
  using form = typename described<Protocol, Tag, handler<Message>>::template form<Message>;
  static constexpr bool has_command_context =
      meta::any_of<takes_command_context<Protocol, Tag, Handlers>...>;
};

template <class Handler>
inline constexpr bool is_ignore = false;
template <class... Parts>
inline constexpr bool is_ignore<ignore_t<Parts...>> = true;

// diagnostic
template <class Message, class State>
struct command_handler_copies_the_state : diagnostic {
  static_assert(is_free_of<command_handler_copies_the_state>,
                "casty::on_command: the handler takes a copy of the state, so its changes are "
                "lost; take the state by const reference, and change it with events");
};

template <class Message>
concept has_reply_value = request<Message> && !__is_same(reply_of<Message>, done);

// Passing the state by value is ordinary style for a handler that reads it. A handler that can
// neither persist nor reply with a value can only mean to change it.
template <class Form, class State>
concept copies_entity_state =
    __is_same(typename Form::state_parameter, State) && std::is_class_v<State> &&
    !std::is_empty_v<State> && !Form::takes_context && __is_same(typename Form::result, void) &&
    !has_reply_value<typename Form::message>;

}  // namespace casty::detail
