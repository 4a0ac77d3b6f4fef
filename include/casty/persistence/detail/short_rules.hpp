/// @file
/// The rules for the handlers of `behaviors::entity`, and the first error among them.
#pragma once

#include <type_traits>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/core/read_only.hpp"
#include "casty/meta/copyable.hpp"
#include "casty/persistence/entity_context.hpp"
#include "casty/persistence/event_sourcing.hpp"
#include "casty/wire/detail/reply_member.hpp"

namespace casty {

// diagnostic
/// Diagnostic for a command handler that returns something else than the reply of its message. For
/// a message without `reply_to`, and for the reply `done`, it returns nothing.
template <class Message, class Reply, class Returned>
struct handler_must_return_the_reply_of : detail::diagnostic {
  static_assert(detail::is_free_of<handler_must_return_the_reply_of>,
                "casty::behaviors::entity: a command handler does not return the reply of its "
                "message; return the type in its reply_to, or nothing if it has no reply_to");
};

// diagnostic
/// Diagnostic for a command handler with wrong arguments before the message. Allowed are this
/// context and this state, in this order.
template <class Message, class Context, class State>
struct entity_handler_may_take_only : detail::diagnostic {
  static_assert(detail::is_free_of<entity_handler_may_take_only>,
                "casty::behaviors::entity: a command handler has the wrong parameters; before the "
                "message, take only the entity_context and the state, in this order");
};

// diagnostic
/// Diagnostic for a `behaviors::otherwise` among command handlers that takes an `actor_context`.
template <class Context>
struct otherwise_of_an_entity_may_take_only : detail::diagnostic {
  static_assert(detail::is_free_of<otherwise_of_an_entity_may_take_only>,
                "casty::behaviors::entity: an otherwise takes an actor_context, which an entity "
                "does not have; take the entity_context, or no parameter");
};

// diagnostic
/// Diagnostic for a command handler that is a coroutine. Use `entity_context::call`, or the outbox.
template <class Message>
struct entity_handler_cannot_wait_use_call : detail::diagnostic {
  static_assert(detail::is_free_of<entity_handler_cannot_wait_use_call>,
                "casty::behaviors::entity: a command handler cannot be a coroutine; use ctx.call "
                "for an external service, or ctx.outbox() for another entity");
};

// diagnostic
/// Diagnostic for a protocol with an outcome of a call, but without `casty::perform` for that call.
template <class Call>
struct no_performer_for : detail::diagnostic {
  static_assert(detail::is_free_of<no_performer_for>,
                "casty::behaviors::entity: no function performs this call; pass "
                "casty::perform<Call>(function) after the command handlers");
};

// diagnostic
/// Diagnostic for `watched<Request>` if the handler of the request could change the entity.
template <class Request>
struct watched_handler_cannot_take_the_context : detail::diagnostic {
  static_assert(detail::is_free_of<watched_handler_cannot_take_the_context>,
                "casty::watched: the handler of a watched request must not change the entity; "
                "remove its context parameter");
};

// diagnostic
/// Diagnostic for a request that is declared `read_only`, if its handler could change the entity.
template <class Request>
struct read_only_handler_cannot_take_the_context : detail::diagnostic {
  static_assert(detail::is_free_of<read_only_handler_cannot_take_the_context>,
                "casty::read_only: the handler of a read must not change the entity; remove its "
                "context parameter, or the request's declaration of access");
};

// diagnostic
/// Diagnostic for `watched<Request>` in a protocol that lacks the request.
template <class Request, class Protocol>
struct watched_request_is_not_in_the_protocol : detail::diagnostic {
  static_assert(detail::is_free_of<watched_request_is_not_in_the_protocol>,
                "casty::watched: the protocol lists watched<Request> without the request itself; "
                "add the request to the protocol");
};

// diagnostic
/// Diagnostic for a state that cannot be copied. Each entity starts with a copy of that state.
template <class State>
struct entity_state_must_be_copyable : detail::diagnostic {
  static_assert(detail::is_free_of<entity_state_must_be_copyable>,
                "casty::behaviors::entity: the state cannot be copied; hold its parts by value, "
                "or give it a copy constructor and a copy assignment");
};

// diagnostic
/// Diagnostic for a request whose fields cannot be listed, so that an entity cannot send its reply.
template <class Request>
struct entity_cannot_reach_the_reply_to_of : detail::diagnostic {
  static_assert(detail::is_free_of<entity_cannot_reach_the_reply_to_of>,
                "casty::behaviors::entity: a base class, array or anonymous union hides "
                "the request's reply_to; list all fields in BOOST_HANA_ADAPT_STRUCT");
};

namespace detail {

template <class Message, class Result>
concept hides_its_reply_to =
    wire::detail::replied_by_entity<Message, Result> && !wire::detail::has_reply_member<Message>;

// Tags, as in entity_handlers.hpp. The functions below check the results.
template <class State>
struct short_event;
template <class State, class Context>
struct short_command;

template <class State>
struct rules<short_event<State>> {
  using state = State;
  using passed_state = State&;
  static constexpr bool has_context = false;
  static constexpr bool adds_same = false;
  template <class Result, class Protocol>
  static constexpr bool allow = true;
};
template <class State, class Context>
struct rules<short_command<State, Context>> : rules<short_event<State>> {
  using passed_state = const State&;
  static constexpr bool has_context = true;
};

template <class Type, class Protocol, class State>
inline constexpr bool is_context<Type, Protocol, short_event<State>> = false;
template <class Type, class Protocol, class State, class Context>
inline constexpr bool is_context<Type, Protocol, short_command<State, Context>> =
    std::is_same_v<Type, Context&> || std::is_same_v<Type, const Context&>;
template <class Protocol, class State, class Context>
struct context_of<Protocol, short_command<State, Context>> {
  using type = Context;
};

// True for an `otherwise` that would fit an ordinary behavior. The flaw is tested first, because
// the body of a lambda with `auto&` need not compile for an `actor_context`.
template <class Protocol, class Handler, defect Flaw>
inline constexpr bool takes_actor_context = false;
template <class Protocol, class Handler, class... Parts>
inline constexpr bool
    takes_actor_context<Protocol, otherwise_t<Handler, Parts...>, defect::rest_arguments> =
        std::is_invocable_v<const Handler&, actor_context<Protocol>&>;

template <class Message>
struct watch_traits {
  using listed = meta::type_list<>;
};
template <class Request>
struct watch_traits<watched<Request>> {
  using listed = meta::type_list<watched<Request>>;
  using request = Request;
};
template <class Message>
concept is_watch = requires { typename watch_traits<Message>::request; };

template <class Message>
struct outcome_traits {};
template <class Call>
struct outcome_traits<answered<Call>> {
  using call = Call;
};
template <class Call>
struct outcome_traits<unanswered<Call>> : outcome_traits<answered<Call>> {};
template <class Message>
concept is_outcome = requires { typename outcome_traits<Message>::call; };

template <class... Watches>
ignore_t<Watches...> ignoring(meta::type_list<Watches...>);
template <class... Messages>
auto watches_in(meta::type_list<Messages...>) -> decltype(detail::ignoring(
    typename join_all<meta::type_list<>, typename watch_traits<Messages>::listed...>::type{}));

template <class Returned, class Wanted>
concept serves_as = std::is_same_v<Returned, Wanted> ||
                    (std::is_void_v<Returned> && std::is_same_v<Wanted, done>) ||
                    converts_to_reply<Returned, Wanted> ||
                    (!std::is_void_v<Wanted> && is_result_of<Returned, Wanted>);

/// The handlers of a protocol, with casty's own one for its watches.
template <class State, class Events, class Commands, class Handlers>
struct short_rules;
template <class State, class Events, class Commands, class... Handlers>
struct short_rules<State, Events, Commands, meta::type_list<Handlers...>> {
  using context = entity_context<Commands, Events>;
  using tag = short_command<State, context>;
  using own_handler = decltype(detail::watches_in(messages_of<Commands>{}));
  using plan = served_by<Commands, tag, meta::type_list<Handlers..., own_handler>>;

  template <class Handler>
  using form_of = typename described<Commands, tag, Handler>::shape;
  template <class Message>
  using form = typename plan::template form<Message>;

  template <class Handler>
  static consteval auto check_arguments() {
    if constexpr (form_of<Handler>::flaw == defect::arguments) {
      return complaint<entity_handler_may_take_only, typename form_of<Handler>::message, context,
                       State>{};
    } else if constexpr (takes_actor_context<Commands, Handler, form_of<Handler>::flaw>) {
      return complaint<otherwise_of_an_entity_may_take_only, context>{};
    } else {
      return typename change_of_state<Commands, tag, Handler>::type{};
    }
  }

  template <class Request>
  static consteval auto check_watch() {
    if constexpr (!accepts<Commands, Request>) {
      return complaint<watched_request_is_not_in_the_protocol, Request, Commands>{};
    } else if constexpr (form<Request>::takes_context) {
      return complaint<watched_handler_cannot_take_the_context, Request>{};
    } else {
      return no_complaint{};
    }
  }

  template <class Message, class Calls>
  static consteval auto check_message() {
    using returned = std::remove_cvref_t<typename form<Message>::result>;
    using wanted = std::conditional_t<wire::detail::replied_by_entity<Message, returned>,
                                      typename reply_or_none<Message>::type, void>;
    if constexpr (is_watch<Message>) {
      return check_watch<typename watch_traits<Message>::request>();
    } else if constexpr (declared_read_only<Message> && form<Message>::takes_context) {
      return complaint<read_only_handler_cannot_take_the_context, Message>{};
    } else if constexpr (hides_its_reply_to<Message, returned>) {
      return complaint<entity_cannot_reach_the_reply_to_of, Message>{};
    } else if constexpr (is_task<returned>) {
      return complaint<entity_handler_cannot_wait_use_call, Message>{};
    } else if constexpr (!serves_as<returned, wanted>) {
      return complaint<handler_must_return_the_reply_of, Message, wanted, returned>{};
    } else if constexpr (is_outcome<Message>) {
      using call = typename outcome_traits<Message>::call;
      return std::conditional_t<meta::contains<Calls, call>, no_complaint,
                                complaint<no_performer_for, call>>{};
    } else {
      return no_complaint{};
    }
  }

  template <class... Calls, class... Messages>
  static consteval auto check(meta::type_list<Messages...> /*messages*/) {
    using of_arguments = typename first_of<decltype(check_arguments<Handlers>())...>::type;
    if constexpr (!std::is_same_v<of_arguments, no_complaint>) {
      return of_arguments{};
    } else if constexpr (!fits<Commands, tag, Handlers..., own_handler>) {
      return complaint_of<Commands, tag, Handlers..., own_handler>{};
    } else {
      return typename first_of<decltype(check_message<Messages, meta::type_list<Calls...>>())...,
                               std::conditional_t<accepts<Commands, answered<Calls>>, no_complaint,
                                                  complaint<outcome_of_call_is_not_in_the_protocol,
                                                            answered<Calls>, Commands>>...>::type{};
    }
  }
};

template <class State, class Plan, class Event, class Form = typename Plan::template form<Event>>
using check_of_event = std::conditional_t<
    std::is_same_v<typename Form::result, State> ||
        is_ignore<typename Plan::template handler<Event>> ||
        (std::is_void_v<typename Form::result> && std::is_same_v<typename Form::first, State&>),
    no_complaint, complaint<event_handler_must_return_the_state, Event, typename Form::result>>;

template <class State, class Events, class... Handlers, class... All>
consteval auto check_events(meta::type_list<Handlers...> /*handlers*/,
                            meta::type_list<All...> /*events*/) {
  using tag = short_event<State>;
  using stored = decltype(detail::flaw_among(messages_of<Events>{}));
  if constexpr (!meta::is_copyable<State>) {
    return complaint<entity_state_must_be_copyable, State>{};
  } else if constexpr (!fits<Events, tag, Handlers...>) {
    return complaint_of<Events, tag, Handlers...>{};
  } else {
    using event_plan = served_by<Events, tag, meta::type_list<Handlers...>>;
    return typename first_of<check_of_event<State, event_plan, All>...,
                             std::conditional_t<std::is_same_v<stored, wire::detail::no_flaw>,
                                                no_complaint, stored>>::type{};
  }
}

}  // namespace detail

}  // namespace casty
