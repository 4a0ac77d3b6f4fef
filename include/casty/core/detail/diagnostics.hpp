/// @file
/// Selects the compile error for handlers that do not fit their protocol: one type that names the
/// messages. Instantiated only after the handlers are known not to fit.
#pragma once

#include <type_traits>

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

template <class Protocol, class State, class Shape>
consteval auto flaw_of() {
  using message = typename Shape::message;
  if constexpr (Shape::flaw == defect::is_auto) {
    return complaint<handler_must_name_its_message_not_auto, Protocol>{};
  } else if constexpr (Shape::flaw == defect::is_mutable) {
    return complaint<handler_has_mutable_captures_use_with_state, message>{};
  } else if constexpr (Shape::flaw == defect::by_reference) {
    return complaint<handler_takes_message_by_mutable_reference, message>{};
  } else if constexpr (Shape::flaw == defect::rest_arguments) {
    return complaint<otherwise_takes_nothing_or_the_context_of, Protocol>{};
  } else if constexpr (Shape::flaw == defect::rest_result) {
    return complaint<otherwise_must_return_same_or_a_behavior, typename Shape::result>{};
  } else if constexpr (is_command_context<typename Shape::first> &&
                       !is_context<command_context<Protocol>&, Protocol, State>) {
    return complaint<command_context_is_only_for_on_command, message>{};
  } else if constexpr (Shape::flaw == defect::arguments) {
    return complaint<handler_must_take_context_then_state_then, message, Protocol>{};
  } else {
    return complaint<handler_must_return_same_or_a_behavior, message, typename Shape::result>{};
  }
}

template <bool Add, class Problem, class... Problems>
consteval auto add_problem(meta::type_list<Problems...>) {
  if constexpr (Add) {
    return meta::type_list<Problems..., Problem>{};
  } else {
    return meta::type_list<Problems...>{};
  }
}

// Adds the messages of the protocol without a handler, or with more than one.
template <class Plan, unsigned Position = 0, class Problems>
consteval auto unserved(Problems problems, meta::type_list<>) {
  return problems;
}
template <class Plan, unsigned Position = 0, class Problems, class First, class... Rest>
consteval auto unserved(Problems problems, meta::type_list<First, Rest...>) {
  constexpr int handler = Plan::value.handler_of[Position];
  auto item = detail::add_problem < handler == Plan::nobody, no_handler_for < First >> (problems);
  auto both = detail::add_problem < handler == Plan::several,
       more_than_one_handler_for < First >> (item);
  return detail::unserved<Plan, Position + 1>(both, meta::type_list<Rest...>{});
}

// Adds the messages that have a handler but are not in the protocol.
template <class List, class Problems>
consteval auto foreign(Problems problems, meta::type_list<>) {
  return problems;
}
template <class List, class Problems, class First, class... Rest>
consteval auto foreign(Problems problems, meta::type_list<First, Rest...>) {
  constexpr bool lacks = !meta::contains<List, First>;
  return detail::foreign<List>(
      detail::add_problem<lacks, handler_outside_the_protocol_for<First>>(problems),
      meta::type_list<Rest...>{});
}

template <class Protocol, class... Problems>
consteval auto misfit(meta::type_list<Problems...>) {
  return complaint<handlers_do_not_fit, Protocol, Problems...>{};
}

template <class Lists, class... More>
struct join_all {
  using type = Lists;
};
template <class First, class Second, class... More>
struct join_all<First, Second, More...> : join_all<meta::join<First, Second>, More...> {};

template <class Protocol, class State, class... Handlers>
struct plan_holder {
  static constexpr auto value = plan_of<Protocol, State, Handlers...>;
  static constexpr int nobody = decltype(value)::nobody;
  static constexpr int several = decltype(value)::several;
};

// Returns the first handler that is invalid by itself. If there is none, returns the mismatches
// between handlers and protocol.
template <class Protocol, class State, class... Handlers>
consteval auto first_flaw(meta::type_list<Handlers...>, meta::type_list<>) {
  using list = messages_of<Protocol>;
  using claims =
      typename join_all<meta::type_list<>,
                        typename described<Protocol, State, Handlers>::messages...>::type;
  constexpr auto all_defects =
      detail::unserved<plan_holder<Protocol, State, Handlers...>>(meta::type_list<>{}, list{});
  constexpr auto problems = detail::foreign<list>(all_defects, claims{});
  constexpr bool twice = several_rests<Protocol, State, Handlers...>;
  return detail::misfit<Protocol>(detail::add_problem<twice, more_than_one_otherwise>(problems));
}
template <class Protocol, class State, class All, class First, class... Rest>
consteval auto first_flaw(All messages, meta::type_list<First, Rest...>) {
  if constexpr (described<Protocol, State, First>::flaw != defect::none) {
    return detail::flaw_of<Protocol, State, typename described<Protocol, State, First>::shape>();
  } else {
    return detail::first_flaw<Protocol, State>(messages, meta::type_list<Rest...>{});
  }
}

template <class Protocol, class State, class... Handlers>
using complaint_of = decltype(detail::first_flaw<Protocol, State>(meta::type_list<Handlers...>{},
                                                                  meta::type_list<Handlers...>{}));

// True if `behaviors::receive` and `with_state` accept the handlers.
template <class Protocol, class State, class... Handlers>
consteval bool judge() {
  if constexpr (without_flaw<Protocol, State, Handlers...>) {
    return plan_of<Protocol, State, Handlers...>.fits &&
           !several_rests<Protocol, State, Handlers...>;
  } else {
    return false;
  }
}

template <class Protocol, class State, class... Handlers>
concept fits = detail::judge<Protocol, State, Handlers...>();

}  // namespace casty::detail
