/// @file
/// Stores a list of handlers, and flattens the groups of `behaviors::handlers` into such a list.
#pragma once

#include <type_traits>
#include <utility>

#include "casty/core/handlers.hpp"
#include "casty/meta/argument_pack.hpp"

namespace casty::detail {

template <unsigned Position, class Handler>
struct held_handler {
  [[no_unique_address]] Handler handler;
};

template <class Positions, class... Handlers>
struct held_handlers;

template <unsigned... Positions, class... Handlers>
struct held_handlers<std::integer_sequence<unsigned, Positions...>, Handlers...>
    : held_handler<Positions, Handlers>... {};

template <unsigned Position, class Handler>
[[gnu::always_inline]] inline const Handler& handler_at(
    const held_handler<Position, Handler>& held) noexcept {
  return held.handler;
}

// A group never contains another group.
template <class... Handlers>
using handler_group =
    held_handlers<std::make_integer_sequence<unsigned, sizeof...(Handlers)>, Handlers...>;

// Adapts a member function of the state to a handler.
template <class State, class Member, class Arguments = typename signature<Member>::arguments>
struct member_handler;
template <class State, class Member, class Message>
struct member_handler<State, Member, meta::type_list<Message>> {
  constexpr member_handler(Member function) noexcept : member(function) {}
  typename signature<Member>::result operator()(State& state, Message message) const {
    return (state.*member)(static_cast<Message&&>(message));
  }
  Member member;
};
template <class State, class Member, class Context, class Message>
struct member_handler<State, Member, meta::type_list<Context, Message>> {
  constexpr member_handler(Member function) noexcept : member(function) {}
  typename signature<Member>::result operator()(Context context, State& state,
                                                Message message) const {
    return (state.*member)(static_cast<Context&&>(context), static_cast<Message&&>(message));
  }
  Member member;
};

// Takes the place of a state that is not known yet: each member function runs on its own class.
struct class_of_member;

// The type in which a handler is stored. With `no_state`, a member function stays a pointer.
template <class State, class Handler>
struct stored_handler {
  using type = Handler;
};
template <class State, class Function, class Class>
  requires(std::is_function_v<Function> && !std::is_same_v<State, no_state>)
struct stored_handler<State, Function Class::*> {
  using own = std::conditional_t<signature<Function Class::*>::is_mutable, Class, const Class>;
  using type =
      member_handler<std::conditional_t<std::is_same_v<State, class_of_member>, own, State>,
                     Function Class::*>;
};

// False for the arguments that are not stored as they are.
template <class Part>
inline constexpr bool is_plain_handler = true;
template <class Positions, class... Handlers>
inline constexpr bool is_plain_handler<held_handlers<Positions, Handlers...>> = false;
template <class Function, class Class>
inline constexpr bool is_plain_handler<Function Class::*> = false;

// Locates a handler among arguments: it is the argument `Part`, or at `Position` in that group.
template <unsigned Part, unsigned Position, class Handler>
struct handler_place {
  [[gnu::always_inline]] static constexpr Handler&& take(Handler& handler) noexcept {
    return static_cast<Handler&&>(handler);
  }
  [[gnu::always_inline]] static constexpr Handler&& take(
      held_handler<Position, Handler>& group) noexcept {
    return static_cast<Handler&&>(group.handler);
  }
};

template <unsigned Part, class Handler>
struct places_in {
  using type = meta::type_list<handler_place<Part, 0, Handler>>;
};
template <unsigned Part, unsigned... Positions, class... Handlers>
struct places_in<Part, held_handlers<std::integer_sequence<unsigned, Positions...>, Handlers...>> {
  using type = meta::type_list<handler_place<Part, Positions, Handlers>...>;
};

template <class Positions, class... Parts>
struct places_among;
template <unsigned... Positions, class... Parts>
struct places_among<std::integer_sequence<unsigned, Positions...>, Parts...> {
  using type = meta::concat<typename places_in<Positions, Parts>::type...>;
};

template <class State, class Places>
struct gathered_handlers;
template <class State, unsigned... Part, unsigned... Position, class... Handlers>
struct gathered_handlers<State, meta::type_list<handler_place<Part, Position, Handlers>...>> {
  using types = meta::type_list<typename stored_handler<State, Handlers>::type...>;
  using group = handler_group<typename stored_handler<State, Handlers>::type...>;

  template <class... Parts>
  [[gnu::always_inline]] static constexpr group take(Parts&... parts) {
    using positions = std::make_integer_sequence<unsigned, sizeof...(Parts)>;
    [[maybe_unused]] meta::argument_pack<positions, Parts&...> arguments{{parts}...};
    return {{handler_place<Part, Position, Handlers>::take(meta::take<Part>(arguments))}...};
  }
};

// The handlers in `Parts`, which are handlers or groups. `take` moves each one once, into a
// `group`.
template <class State, class... Parts>
struct flat_handlers
    : gathered_handlers<
          State, typename places_among<std::make_integer_sequence<unsigned, sizeof...(Parts)>,
                                       Parts...>::type> {};
template <class State, class... Parts>
  requires meta::all_of<is_plain_handler<Parts>...>
struct flat_handlers<State, Parts...> {
  using types = meta::type_list<Parts...>;
  using group = handler_group<Parts...>;

  [[gnu::always_inline]] static constexpr group take(Parts&... parts) {
    return {{static_cast<Parts&&>(parts)}...};
  }
};

}  // namespace casty::detail
