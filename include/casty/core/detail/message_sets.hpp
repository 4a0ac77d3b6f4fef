/// @file
/// The handlers for several messages: `behaviors::ignore`, `stash`, `each`, and `otherwise` with
/// a list.
#pragma once

#include <type_traits>
#include <utility>

#include "casty/core/handlers.hpp"

namespace casty::detail {

template <class... Parts>
struct ignore_t {};

template <class... Parts>
struct stash_t {};

template <class Function, class... Parts>
struct each_t {
  template <class... Arguments>
  [[gnu::always_inline]] decltype(auto) operator()(Arguments&&... arguments) const {
    return function(static_cast<Arguments&&>(arguments)...);
  }

  [[no_unique_address]] Function function;
};

// The messages that `Parts` stand for, in a protocol with the messages `List`.
template <class List, class... Parts>
struct selected {
  using type = meta::merge<messages_of<Parts>...>;
};
template <class List, class... Parts>
  requires contains_all<List, meta::type_list<Parts...>>
struct selected<List, Parts...> {
  using type = meta::type_list<Parts...>;
};

template <class Protocol, class State, class... Parts>
struct described<Protocol, State, ignore_t<Parts...>> {
  using shape = unknown_shape<defect::none>;
  template <class Message>
  using form = shape;
  using messages = typename selected<messages_of<Protocol>, Parts...>::type;
  static constexpr defect flaw = defect::none;
  static constexpr bool rest = false;
};

// Entities and projections have a tag in place of the state. Their handlers never change, so an
// unstashed message would return to the stash.
template <class Protocol, class State, class... Parts>
struct described<Protocol, State, stash_t<Parts...>>
    : described<Protocol, State, ignore_t<Parts...>> {
  static constexpr defect flaw =
      std::is_same_v<typename rules<State>::state, State> ? defect::none : defect::cannot_stash;
  using shape = unknown_shape<flaw>;
};

template <class Protocol, class State, class Handler, class First, class... More>
struct described<Protocol, State, otherwise_t<Handler, First, More...>>
    : described_rest<Protocol, State, Handler> {
  // Takes the listed messages that no other handler has claimed.
  template <unsigned Size, class... Messages>
  static constexpr void claim_rest(plan<Size>& made, meta::type_list<Messages...> /*all*/) {
    using scope = typename selected<messages_of<Protocol>, First, More...>::type;
    const bool is_listed[] = {meta::contains<scope, Messages>..., false};
    for (unsigned each = 0; each < Size; ++each) {
      if (is_listed[each] && made.handler_of[each] == plan<Size>::nobody) {
        made.handler_of[each] = made.rest;
      }
    }
  }
};

template <class Function, class... Arguments>
concept callable_with =
    requires(const Function& function) { function(std::declval<Arguments>()...); };

// Binds to an lvalue reference, but is ambiguous for a parameter by value.
template <class State>
struct only_by_reference {
  operator State&() const { __builtin_unreachable(); }
  operator State&&() const { __builtin_unreachable(); }
};

// The type of the parameter with which the function of an `each` takes the state.
template <class State, class Function, class Message, class... Context>
consteval auto state_parameter_of() {
  using state = typename rules<State>::state;
  using passed = typename rules<State>::passed_state;
  if constexpr (meta::binds_better_than<Function, passed, const state&, Message, Context...>) {
    return std::type_identity<state&>{};
  } else if constexpr (meta::binds_better_than<Function, passed, const volatile state&, Message,
                                               Context...>) {
    return std::type_identity<const state&>{};
  } else if constexpr (meta::takes_arguments<Function, Message, Context...,
                                             meta::unknown_argument>) {  // it is `auto`
    return std::type_identity<std::conditional_t<std::is_final_v<Function>, passed, state>>{};
  } else if constexpr (!callable_with<Function, Context&..., only_by_reference<state>, Message>) {
    return std::type_identity<state>{};
  } else if constexpr (callable_with<Function, Context&..., const state&, Message>) {
    return std::type_identity<const state&>{};
  } else {
    return std::type_identity<state&>{};
  }
}

template <class Protocol, class State, class Function, class... Parameters>
using shape_of_call = shape_of_function<Protocol, State,
                                        decltype(std::declval<const Function&>()(
                                            std::declval<Parameters>()...)) (*)(Parameters...)>;

template <class State, class Function, class... Arguments>
concept gets_context = rules<State>::has_context && callable_with<Function, Arguments...>;

// A first parameter of type `auto&` is the context, and its body must not be instantiated for the
// state. Braces prevent that, because no type is deduced from them.
template <class State, class Function, class Context, class Message>
concept gets_only_state =
    (!gets_context<State, Function, Context&, Message> &&
     callable_with<Function, typename rules<State>::passed_state, Message>) ||
    (gets_context<State, Function, Context&, Message> &&
     requires(const Function& function, typename rules<State>::passed_state state) {
       function({state}, std::declval<Message>());
     });

// The shape in which the function of an `each` takes one message. C++ cannot rank overloads with
// different leading parameters, so exactly one list of them must fit.
template <class Protocol, class State, class Function, class Message,
          class Context = typename context_of<Protocol, State>::type>
consteval auto shape_in_each() {
  constexpr bool with_both = requires {
    requires !__is_same(State, no_state);
    requires gets_context<State, Function, Context&, typename rules<State>::passed_state, Message>;
  };
  constexpr bool with_state = gets_only_state<State, Function, Context, Message>;
  constexpr bool with_context = gets_context<State, Function, Context&, Message>;
  constexpr bool alone = callable_with<Function, Message>;
  if constexpr (int{with_both} + int{with_state} + int{with_context} + int{alone} > 1) {
    return shape<Message, void, false, false, defect::each_ambiguous>{};
  } else if constexpr (with_both) {
    using state = decltype(detail::state_parameter_of<State, Function, Message, Context>());
    return shape_of_call<Protocol, State, Function, Context&, typename state::type, Message&&>{};
  } else if constexpr (with_state) {
    using state = decltype(detail::state_parameter_of<State, Function, Message>());
    return shape_of_call<Protocol, State, Function, typename state::type, Message&&>{};
  } else if constexpr (with_context) {
    return shape_of_call<Protocol, State, Function, Context&, Message&&>{};
  } else if constexpr (alone) {
    return shape_of_call<Protocol, State, Function, Message&&>{};
  } else if constexpr (is_context<command_context<Protocol>&, Protocol, State> &&
                       !std::is_same_v<Context, command_context<Protocol>>) {
    return detail::shape_in_each<Protocol, State, Function, Message, command_context<Protocol>>();
  } else {
    return shape<Message, void, false, false, defect::each_arguments>{};
  }
}

template <class Protocol, class State, class Function, class List>
struct described_each;
template <class Protocol, class State, class Function, class... Messages>
struct described_each<Protocol, State, Function, meta::type_list<Messages...>> {
  template <class Message>
  using form = decltype(detail::shape_in_each<Protocol, State, Function, Message>());
  // The first form with a flaw, for the diagnostic.
  using shape = meta::at<meta::type_list<form<Messages>..., unknown_shape<defect::none>>,
                         meta::first_true<(form<Messages>::flaw != defect::none)...>()>;
  using messages = meta::type_list<Messages...>;
  static constexpr defect flaw = shape::flaw;
  static constexpr bool rest = false;
  static constexpr bool has_task = meta::any_of<is_task<typename form<Messages>::result>...>;
  static constexpr bool has_command_context =
      meta::any_of<std::is_same_v<typename form<Messages>::first, command_context<Protocol>&>...>;
};

template <class Protocol, class State, class Function, class... Parts>
struct described<Protocol, State, each_t<Function, Parts...>>
    : described_each<Protocol, State, Function,
                     typename selected<messages_of<Protocol>, Parts...>::type> {};

}  // namespace casty::detail
