/// @file
/// Analyzes the types of handlers, and checks that a behavior has exactly one handler for each
/// message of its protocol.
#pragma once

#include <type_traits>
#include <utility>

#include "casty/core/behavior.hpp"
#include "casty/core/detail/warning.hpp"
#include "casty/core/handler_errors.hpp"  // IWYU pragma: export
#include "casty/core/protocol.hpp"
#include "casty/core/task.hpp"
#include "casty/meta/call_probe.hpp"

// After task.hpp, so that its errors have a short chain of includes.
#include "casty/core/detail/returned_reply.hpp"

namespace casty {

template <class Protocol>
class actor_context;
template <class Protocol>
class command_context;

/// Takes the place of the state for handlers that do not share one.
struct no_state {};

namespace detail {

struct cell;

// With `Parts`, it takes only their messages.
template <class Handler, class... Parts>
struct otherwise_t {
  [[no_unique_address]] Handler handler;
};

template <class Handler>
inline constexpr bool is_limited_rest = false;
template <class Handler, class First, class... More>
inline constexpr bool is_limited_rest<otherwise_t<Handler, First, More...>> = true;

enum class defect : std::uint8_t {
  none,
  is_auto,
  no_signature,
  is_mutable,
  by_reference,
  arguments,
  result,
  copies_state,
  ambiguous_result,
  rest_arguments,
  rest_result,
  each_arguments,
  each_ambiguous,
  cannot_stash,
};

// Result and arguments of a function pointer or of a call operator.
template <class Signature>
struct signature;
template <class Result, class... Arguments>
struct signature<Result (*)(Arguments...)> {
  using result = Result;
  using arguments = meta::type_list<Arguments...>;
  static constexpr bool is_mutable = false;
};
template <class Result, class... Arguments>
struct signature<Result (*)(Arguments...) noexcept> : signature<Result (*)(Arguments...)> {};
template <class Result, class Class, class... Arguments>
struct signature<Result (Class::*)(Arguments...) const> : signature<Result (*)(Arguments...)> {};
template <class Result, class Class, class... Arguments>
struct signature<Result (Class::*)(Arguments...) const noexcept>
    : signature<Result (*)(Arguments...)> {};
template <class Result, class Class, class... Arguments>
struct signature<Result (Class::*)(Arguments...)> : signature<Result (*)(Arguments...)> {
  static constexpr bool is_mutable = true;
};
template <class Result, class Class, class... Arguments>
struct signature<Result (Class::*)(Arguments...) noexcept>
    : signature<Result (Class::*)(Arguments...)> {};
template <class Result, class Class, bool IsNoexcept, class... Arguments>
struct signature<Result (Class::*)(Arguments...) const & noexcept(IsNoexcept)>
    : signature<Result (*)(Arguments...)> {};
template <class Result, class Class, bool IsNoexcept, class... Arguments>
struct signature<Result (Class::*)(Arguments...) & noexcept(IsNoexcept)>
    : signature<Result (Class::*)(Arguments...)> {};

template <class Type, class Protocol, class State>
inline constexpr bool is_context = std::is_same_v<Type, actor_context<Protocol>&>;

// The type of `auto& ctx`.
template <class Protocol, class State>
struct context_of {
  using type = actor_context<Protocol>;
};

// The state that the handlers of one kind of behavior share, and the results that they may return.
// Other kinds than `receive` and `with_state` specialize it for a tag type in place of the state.
// - `passed_state` and `has_context` describe the arguments that a handler can get.
// - With `adds_same`, a result that `implies_same` is valid, too.
template <class State>
struct rules;

// True for the state by reference, const or not, and for a copy by value.
template <class Type, class State>
inline constexpr bool is_state =
    !std::is_same_v<State, no_state> &&
    std::is_same_v<std::remove_cvref_t<Type>, typename rules<State>::state> &&
    !std::is_rvalue_reference_v<Type>;

// True if a new state can replace the old one, without a moment in which there is none.
template <class State>
inline constexpr bool is_replaceable =
    std::is_move_assignable_v<State> || std::is_nothrow_move_constructible_v<State>;

template <class State>
struct rules {
  using state = State;
  using passed_state = State&;
  static constexpr bool has_context = true;
  static constexpr bool adds_same = true;
  static constexpr bool changes_in_place = !std::is_same_v<State, no_state>;
  template <class Result, class Protocol>
  static constexpr bool allow =
      std::is_same_v<Result, outcome> || std::is_same_v<Result, behavior<Protocol>> ||
      std::is_same_v<Result, task<behavior<Protocol>>> ||
      (!std::is_same_v<State, no_state> && std::is_same_v<Result, State> && is_replaceable<State>);
};

template <class Result, class Protocol, class State>
inline constexpr bool is_result = rules<State>::template allow<Result, Protocol>;

template <class Result, class Parameter, class Protocol, class State>
concept is_result_for =
    is_result<Result, Protocol, State> ||
    (rules<State>::adds_same && implies_same<Result, std::remove_cvref_t<Parameter>>);

// True for a handler that changes a copy of the state, and returns neither it nor a behavior.
template <class Type, class Result, class Protocol, class State>
concept copies_state = __is_same(Type, State) && rules<State>::changes_in_place &&
                       (__is_same(Result, outcome) || !is_result<Result, Protocol, State>);

// True for a result that could be the next state as well as the reply.
template <class Result, class Parameter, class State>
concept is_state_or_reply = __is_same(Result, State) && rules<State>::changes_in_place &&
                            is_reply_for<Result, std::remove_cvref_t<Parameter>>;

template <class Parameter, class Result, bool Context, bool State, defect Defect>
struct shape {
  using first = void;  // the first of several parameters
  using state_parameter = void;
  using parameter = Parameter;
  using message = std::remove_cvref_t<Parameter>;
  using result = Result;
  static constexpr bool takes_context = Context;
  static constexpr bool takes_state = State;
  static constexpr defect flaw = Defect;
};

template <class Parameter, bool IsMutable, bool ArgumentsFit, bool ResultFits, bool IsAmbiguous,
          bool CopiesState = false>
inline constexpr defect defect_of =
    !ArgumentsFit ? defect::arguments
    : IsMutable   ? defect::is_mutable
    : std::is_lvalue_reference_v<Parameter> && !std::is_const_v<std::remove_reference_t<Parameter>>
        ? defect::by_reference
    : !ResultFits ? defect::result
    : IsAmbiguous ? defect::ambiguous_result
    : CopiesState ? defect::copies_state
                  : defect::none;

template <class Protocol, class State, class Signature, class Arguments>
struct shape_from : shape<void, typename Signature::result, false, false, defect::arguments> {};

template <class Protocol, class State, class Signature, class Message>
struct shape_from<Protocol, State, Signature, meta::type_list<Message>>
    : shape<Message, typename Signature::result, false, false,
            defect_of<Message, Signature::is_mutable, true,
                      is_result_for<typename Signature::result, Message, Protocol, State>,
                      is_state_or_reply<typename Signature::result, Message, State>>> {};

template <class Protocol, class State, class Signature, class First, class Message>
struct shape_from<Protocol, State, Signature, meta::type_list<First, Message>>
    : shape<Message, typename Signature::result, is_context<First, Protocol, State>,
            is_state<First, State>,
            defect_of<Message, Signature::is_mutable,
                      is_context<First, Protocol, State> || is_state<First, State>,
                      is_result_for<typename Signature::result, Message, Protocol, State>,
                      is_state_or_reply<typename Signature::result, Message, State>,
                      copies_state<First, typename Signature::result, Protocol, State>>> {
  using first = First;
  using state_parameter = First;
};

template <class Protocol, class State, class Signature, class First, class Second, class Message>
struct shape_from<Protocol, State, Signature, meta::type_list<First, Second, Message>>
    : shape<Message, typename Signature::result, true, true,
            defect_of<Message, Signature::is_mutable,
                      is_context<First, Protocol, State> && is_state<Second, State>,
                      is_result_for<typename Signature::result, Message, Protocol, State>,
                      is_state_or_reply<typename Signature::result, Message, State>,
                      copies_state<Second, typename Signature::result, Protocol, State>>> {
  using first = First;
  using state_parameter = Second;
};

template <class Protocol, class State, class Function>
using shape_of_function =
    shape_from<Protocol, State, signature<Function>, typename signature<Function>::arguments>;

template <defect Defect>
using unknown_shape = shape<void, void, false, false, Defect>;

template <class State>
struct auto_message_is_only_the_state {
  template <class...>
  [[deprecated("casty::behaviors: a handler with an auto message handles only the message that "
               "has the type of the state; name that type")]]
  static constexpr void warning() {}
};

template <class Handler, class... Leading>
concept names_message_after = meta::takes_arguments<Handler, meta::any_argument, Leading...> &&
                              !meta::ends_with_auto<Handler, Leading...>;

// The shape of a handler whose call operator is a template or overloaded. Taking the address of the
// operator instantiates its body, so that happens only if its first parameter is the context.
template <class Protocol, class State, class Handler>
consteval auto shape_of_generic() {
  using context = typename context_of<Protocol, State>::type;
  using state = typename rules<State>::state;
  using other = meta::any_argument;
  if constexpr (requires {
                  requires names_message_after<Handler, context, state> ||
                               names_message_after<Handler, context> ||
                               names_message_after<Handler, context, other>;
                }) {
    if constexpr (requires { &Handler::template operator()<context>; }) {
      return shape_of_function<Protocol, State, decltype(&Handler::template operator()<context>)>{};
    } else if constexpr (requires { &Handler::template operator()<context, state>; }) {
      return shape_of_function<Protocol, State,
                               decltype(&Handler::template operator()<context, state>)>{};
    } else {
      return unknown_shape<defect::no_signature>{};
    }
  } else if constexpr (requires {
                         requires accepts<Protocol, state>;
                         requires meta::takes_arguments<Handler, state, context> ||
                                      meta::takes_arguments<Handler, state, context, state>;
                         &Handler::template operator()<context, state>;
                       }) {
    static_assert((detail::warn<auto_message_is_only_the_state<state>>(), true));
    return shape_of_function<Protocol, State,
                             decltype(&Handler::template operator()<context, state>)>{};
  } else if constexpr (!meta::is_function_object<Handler> || names_message_after<Handler> ||
                       names_message_after<Handler, other> ||
                       names_message_after<Handler, other, other>) {
    return unknown_shape<defect::no_signature>{};
  } else {
    return unknown_shape<defect::is_auto>{};
  }
}

template <class Protocol, class State, class Handler>
consteval auto shape_of() {
  if constexpr (std::is_pointer_v<Handler>) {
    return shape_of_function<Protocol, State, Handler>{};
  } else if constexpr (requires { &Handler::operator(); }) {
    return shape_of_function<Protocol, State, decltype(&Handler::operator())>{};
  } else {
    return detail::shape_of_generic<Protocol, State, Handler>();
  }
}

// The `messages` that a handler claims, and the `form` in which it takes each of them. See
// message_sets.hpp for the handlers of several messages.
template <class Protocol, class State, class Handler>
struct described {
  using shape = decltype(detail::shape_of<Protocol, State, Handler>());
  template <class Message>
  using form = shape;
  using messages = meta::type_list<typename shape::message>;
  static constexpr defect flaw = shape::flaw;
  static constexpr bool rest = false;
};

template <class Protocol, class State, class Handler>
consteval auto shape_of_rest() {
  using context = typename context_of<Protocol, State>::type;
  if constexpr (std::is_invocable_v<const Handler&>) {
    using result = std::invoke_result_t<const Handler&>;
    constexpr bool fits = is_result_for<result, no_state, Protocol, State>;
    return shape<void, result, false, false, fits ? defect::none : defect::rest_result>{};
  } else if constexpr (std::is_invocable_v<const Handler&, context&>) {
    using result = std::invoke_result_t<const Handler&, context&>;
    constexpr bool fits = is_result_for<result, no_state, Protocol, State>;
    return shape<void, result, true, false, fits ? defect::none : defect::rest_result>{};
  } else {
    return shape<void, void, false, false, defect::rest_arguments>{};
  }
}

template <class Protocol, class State, class Handler>
struct described_rest {
  using shape = decltype(detail::shape_of_rest<Protocol, State, Handler>());
  template <class Message>
  using form = shape;
  using messages = meta::type_list<>;
  static constexpr defect flaw = shape::flaw;
  static constexpr bool rest = true;
};
template <class Protocol, class State, class Handler>
struct described<Protocol, State, otherwise_t<Handler>> : described_rest<Protocol, State, Handler> {
};

// Maps each message of a protocol, by position, to its handler.
template <unsigned Size>
struct plan {
  static constexpr int nobody = -1;
  static constexpr int several = -2;
  int handler_of[Size == 0 ? 1 : Size];
  bool fits = true;
  unsigned rests = 0;  // the number of `behaviors::otherwise`
  int rest = nobody;   // the position of the last one
};

template <class List, unsigned Size, class... Messages>
constexpr void claim(plan<Size>& made, int handler, meta::type_list<Messages...>) {
  const unsigned positions[] = {meta::index_of<List, Messages>..., Size};
  for (unsigned each = 0; each < sizeof...(Messages); ++each) {
    if (positions[each] == Size) {
      made.fits = false;
    } else {
      int& entry = made.handler_of[positions[each]];
      entry = entry == plan<Size>::nobody ? handler : plan<Size>::several;
    }
  }
}

template <class Protocol, class State, class... Handlers>
consteval auto make_plan() {
  using list = messages_of<Protocol>;
  plan<list::size> made;
  for (int& entry : made.handler_of) {
    entry = plan<list::size>::nobody;
  }
  int handler = 0;
  // An array instead of a fold, which clang limits to 256 operands.
  const bool is_rest[] = {
      (detail::claim<list>(made, handler++,
                           typename described<Protocol, State, Handlers>::messages{}),
       described<Protocol, State, Handlers>::rest)...,
      false};
  for (int each = 0; each < handler; ++each) {
    if (is_rest[each]) {
      made.rest = each;
      ++made.rests;
    }
  }
  int fallback = made.rest;
  if constexpr (meta::any_of<is_limited_rest<Handlers>...>) {
    using rest =
        meta::at<meta::type_list<Handlers...>, meta::first_true<is_limited_rest<Handlers>...>()>;
    described<Protocol, State, rest>::claim_rest(made, list{});
    fallback = plan<list::size>::nobody;
  }
  for (unsigned each = 0; each < list::size; ++each) {
    int& entry = made.handler_of[each];
    entry = entry == plan<list::size>::nobody ? fallback : entry;
    made.fits = made.fits && entry >= 0;
  }
  return made;
}

template <class Protocol, class State, class... Handlers>
inline constexpr auto plan_of = detail::make_plan<Protocol, State, Handlers...>();

template <class Protocol, class State, class... Handlers>
inline constexpr bool without_flaw =
    meta::all_of<(described<Protocol, State, Handlers>::flaw == defect::none)...>;

template <class Protocol, class State, class... Handlers>
inline constexpr bool several_rests = plan_of<Protocol, State, Handlers...>.rests > 1;

}  // namespace detail

}  // namespace casty
