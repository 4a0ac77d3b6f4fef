/// @file
/// Selects the compile error for handlers that do not fit their protocol: one type that names the
/// messages. Instantiated only after the handlers are known not to fit.
#pragma once

#include <type_traits>

#include "casty/core/detail/message_sets.hpp"
#include "casty/core/handlers.hpp"

namespace casty::detail {

// A diagnostic and its arguments. A separate type from the diagnostic, so that compilers do not
// print an alias of its name.
template <template <class...> class Diagnostic, class... Types>
struct complaint {};

template <template <class...> class Diagnostic, class... Types>
Diagnostic<Types...> explain(complaint<Diagnostic, Types...>);

// For any protocol, because the protocol of an event handler lists the events.
template <class Type>
inline constexpr bool is_command_context = false;
template <class Protocol>
inline constexpr bool is_command_context<command_context<Protocol>&> = true;

template <class Type>
inline constexpr bool is_any_context = false;
template <class Protocol>
inline constexpr bool is_any_context<actor_context<Protocol>> = true;

// True for a handler of `with_state` whose parameters are in the right order.
template <class Shape, class Protocol, class State,
          class Parameter = std::remove_cvref_t<typename Shape::state_parameter>>
concept takes_another_state =
    Shape::flaw == defect::arguments && rules<State>::changes_in_place &&
    __is_same(typename rules<State>::state, State) && !__is_same(Parameter, void) &&
    !__is_same(Parameter, State) && !is_any_context<Parameter> &&
    accepts<Protocol, typename Shape::message> &&
    (!Shape::takes_context || is_context<typename Shape::first, Protocol, State>);

// True if a refused result would be valid for another message, or for another layout of this one.
template <class Shape, class State>
concept fails_to_reply =
    rules<State>::adds_same && (is_nothing<typename Shape::result> ||
                                is_reply_for<typename Shape::result, typename Shape::message>);

template <class Protocol, class State, class Handler,
          class Shape = typename described<Protocol, State, Handler>::shape>
consteval auto flaw_of() {
  using message = typename Shape::message;
  if constexpr (Shape::flaw == defect::is_auto) {
    return complaint<handler_must_name_its_message_not_auto, Protocol>{};
  } else if constexpr (Shape::flaw == defect::no_signature) {
    return complaint<handler_needs_one_signature, Handler>{};
  } else if constexpr (Shape::flaw == defect::is_mutable) {
    return complaint<handler_has_mutable_captures_use_with_state, message>{};
  } else if constexpr (Shape::flaw == defect::by_reference) {
    return complaint<handler_takes_message_by_mutable_reference, message>{};
  } else if constexpr (Shape::flaw == defect::ambiguous_result) {
    return complaint<handler_result_may_be_state_or_reply, message, State>{};
  } else if constexpr (Shape::flaw == defect::copies_state) {
    return complaint<handler_changes_only_a_copy_of_the_state, message, State>{};
  } else if constexpr (Shape::flaw == defect::rest_arguments) {
    return complaint<otherwise_takes_nothing_or_the_context_of, Protocol>{};
  } else if constexpr (Shape::flaw == defect::rest_result) {
    return complaint<otherwise_must_return_same_or_a_behavior, typename Shape::result>{};
  } else if constexpr (Shape::flaw == defect::each_arguments) {
    return complaint<each_cannot_call_its_function_with, message>{};
  } else if constexpr (Shape::flaw == defect::each_ambiguous) {
    return complaint<each_has_several_overloads_for, message>{};
  } else if constexpr (Shape::flaw == defect::cannot_stash) {
    return complaint<stash_needs_a_later_behavior_of, Protocol>{};
  } else if constexpr (is_command_context<typename Shape::first> &&
                       !is_context<command_context<Protocol>&, Protocol, State>) {
    return complaint<command_context_is_only_for_on_command, message>{};
  } else if constexpr (takes_another_state<Shape, Protocol, State>) {
    return complaint<handler_takes_another_state_than, message, State,
                     std::remove_cvref_t<typename Shape::state_parameter>>{};
  } else if constexpr (Shape::flaw == defect::arguments) {
    return complaint<handler_must_take_context_then_state_then, message, Protocol>{};
  } else if constexpr (fails_to_reply<Shape, State> && is_nothing<typename Shape::result>) {
    return complaint<handler_returns_nothing_for_request, message>{};
  } else if constexpr (fails_to_reply<Shape, State>) {
    return complaint<result_cannot_reach_the_reply_to_of, message>{};
  } else {
    return complaint<handler_must_return_same_or_a_behavior, message, typename Shape::result>{};
  }
}

template <class... Lists>
struct join_all {
  using type = meta::concat<Lists...>;
};

// The problem of a message with this entry in the plan, if it has one.
template <int Handler, class Message>
using problem_of =
    meta::list_if<(Handler < 0),
                  std::conditional_t<Handler == plan<0>::nobody, no_handler_for<Message>,
                                     more_than_one_handler_for<Message>>>;

// The messages of the protocol without a handler, or with more than one.
template <const auto& Plan, class... Messages, unsigned... Positions>
consteval auto unserved(meta::type_list<Messages...>,
                        std::integer_sequence<unsigned, Positions...>) {
  return meta::concat<problem_of<Plan.handler_of[Positions], Messages>...>{};
}

// The messages that have a handler but are not in the protocol.
template <class List, class... Messages>
consteval auto foreign(meta::type_list<Messages...>) {
  return meta::concat<meta::list_if<!meta::contains<List, Messages>,
                                    handler_outside_the_protocol_for<Messages>>...>{};
}

template <class Protocol, class... Problems>
consteval auto misfit(meta::type_list<Problems...>) {
  return complaint<handlers_do_not_fit, Protocol, Problems...>{};
}

// A concept, so that only the messages of the `behaviors::otherwise` are inspected.
template <class Message, bool IsLeft, bool RefusesAll>
concept is_refused_by_rest = IsLeft && (RefusesAll || expects_reply<Message>);

template <const auto& Plan, bool RefusesAll, class... Messages, unsigned... Positions>
consteval auto refused_among(meta::type_list<Messages...>,
                             std::integer_sequence<unsigned, Positions...>) {
  return meta::concat<meta::list_if<
      is_refused_by_rest<Messages, Plan.handler_of[Positions] == Plan.rest, RefusesAll>,
      Messages>...>{};
}

// The messages that are left to a `behaviors::otherwise` that cannot serve them: the requests if it
// returns nothing, and all of them if it takes a context that does not exist.
template <class Protocol, class State, class... Handlers>
consteval auto refused_by_rest() {
  using list = messages_of<Protocol>;
  using rest = meta::at<meta::type_list<Handlers...>, plan_of<Protocol, State, Handlers...>.rest>;
  using form = typename described<Protocol, State, rest>::shape;
  constexpr bool lacks_context = form::takes_context && !rules<State>::has_context;
  if constexpr (is_result<typename form::result, Protocol, State> && !lacks_context) {
    return meta::type_list<>{};
  } else {
    return detail::refused_among<plan_of<Protocol, State, Handlers...>, lacks_context>(
        list{}, std::make_integer_sequence<unsigned, list::size>{});
  }
}

// Returns the first handler that is invalid by itself. If there is none, returns the mismatches
// between handlers and protocol.
template <class Protocol, class State, class... Handlers>
consteval auto first_flaw() {
  if constexpr (!requires { sizeof(Protocol); }) {
    return complaint<protocol_is_only_declared, Protocol>{};
  } else if constexpr (!without_flaw<Protocol, State, Handlers...>) {
    constexpr unsigned position =
        meta::first_true<(described<Protocol, State, Handlers>::flaw != defect::none)...>();
    return detail::flaw_of<Protocol, State, meta::at<meta::type_list<Handlers...>, position>>();
  } else if constexpr (plan_of<Protocol, State, Handlers...>.fits &&
                       plan_of<Protocol, State, Handlers...>.rests == 1) {
    using first = meta::at<decltype(detail::refused_by_rest<Protocol, State, Handlers...>()), 0>;
    return std::conditional_t<rules<State>::has_context,
                              complaint<handler_returns_nothing_for_request, first>,
                              complaint<otherwise_gets_no_argument_for, first>>{};
  } else {
    using list = messages_of<Protocol>;
    using claims = meta::concat<typename described<Protocol, State, Handlers>::messages...>;
    using of_messages = decltype(detail::unserved<plan_of<Protocol, State, Handlers...>>(
        list{}, std::make_integer_sequence<unsigned, list::size>{}));
    using of_handlers = decltype(detail::foreign<list>(claims{}));
    using of_rests =
        meta::list_if<several_rests<Protocol, State, Handlers...>, more_than_one_otherwise>;
    return detail::misfit<Protocol>(meta::concat<of_messages, of_handlers, of_rests>{});
  }
}

template <class Protocol, class State, class... Handlers>
using complaint_of = decltype(detail::first_flaw<Protocol, State, Handlers...>());

// True if `behaviors::receive` and `with_state` accept the handlers.
template <class Protocol, class State, class... Handlers>
consteval bool judge(meta::type_list<Handlers...> /*handlers*/) {
  if constexpr (!requires { sizeof(Protocol); }) {
    return false;
  } else if constexpr (without_flaw<Protocol, State, Handlers...>) {
    constexpr const auto& made = plan_of<Protocol, State, Handlers...>;
    if constexpr (made.rests == 1) {
      return made.fits && detail::refused_by_rest<Protocol, State, Handlers...>().size == 0;
    } else {
      return made.fits && made.rests == 0;
    }
  } else {
    return false;
  }
}

template <class Protocol, class State, class... Handlers>
concept fits = detail::judge<Protocol, State>(meta::type_list<Handlers...>{});

// `fits` and `complaint_of` for a list of handlers.
template <class Protocol, class State, class Handlers>
inline constexpr bool all_fit = false;
template <class Protocol, class State, class... Handlers>
inline constexpr bool all_fit<Protocol, State, meta::type_list<Handlers...>> =
    detail::judge<Protocol, State>(meta::type_list<Handlers...>{});

template <class Protocol, class State, class Handlers>
struct complaint_among;
template <class Protocol, class State, class... Handlers>
struct complaint_among<Protocol, State, meta::type_list<Handlers...>> {
  using type = complaint_of<Protocol, State, Handlers...>;
};

}  // namespace casty::detail
