/// @file
/// Compile errors for handlers that are invalid, or that do not match their protocol.
#pragma once

#include "casty/core/detail/diagnostic.hpp"

namespace casty {

/// Problem: the message has no handler. Add one, name the message in `behaviors::ignore`, or add
/// `behaviors::otherwise`.
template <class Message>
struct no_handler_for;
/// Problem: the message has more than one handler. Remove all but one.
template <class Message>
struct more_than_one_handler_for;
/// Problem: there is more than one `behaviors::otherwise`. Remove all but one.
struct more_than_one_otherwise;
/// Problem: the message of a handler is not in the protocol. Types must match exactly: `double`
/// does not match `int`.
template <class Message>
struct handler_outside_the_protocol_for;

// diagnostic
/// Diagnostic for a behavior whose handlers do not match its protocol. The problems follow the
/// protocol, and the text of the error explains the first of them.
template <class Protocol, class... Problems>
struct handlers_do_not_fit;

template <class Protocol, class Message, class... More>
struct handlers_do_not_fit<Protocol, no_handler_for<Message>, More...> : detail::diagnostic {
  static_assert(detail::is_free_of<handlers_do_not_fit>,
                "casty::behaviors: a message has no handler; add one, or list the message in "
                "behaviors::ignore");
};

template <class Protocol, class Message, class... More>
struct handlers_do_not_fit<Protocol, more_than_one_handler_for<Message>, More...>
    : detail::diagnostic {
  static_assert(detail::is_free_of<handlers_do_not_fit>,
                "casty::behaviors: a message has more than one handler; keep only one, and note "
                "that groups, ignore, stash and each count, too");
};

template <class Protocol, class Message, class... More>
struct handlers_do_not_fit<Protocol, handler_outside_the_protocol_for<Message>, More...>
    : detail::diagnostic {
  static_assert(detail::is_free_of<handlers_do_not_fit>,
                "casty::behaviors: a handled or ignored message is not in the protocol; add it "
                "to the protocol, or name the exact type that the protocol lists");
};

template <class Protocol>
struct handlers_do_not_fit<Protocol, more_than_one_otherwise> : detail::diagnostic {
  static_assert(detail::is_free_of<handlers_do_not_fit>,
                "casty::behaviors::otherwise: a behavior has more than one; remove all but the "
                "last");
};

// diagnostic
/// Diagnostic for a handler that takes its message as `auto`. Name the type of the message, or use
/// `behaviors::each` for several messages.
template <class Protocol>
struct handler_must_name_its_message_not_auto : detail::diagnostic {
  static_assert(detail::is_free_of<handler_must_name_its_message_not_auto>,
                "casty::behaviors: a handler takes its message as auto; name the type of the "
                "message, or list its messages in behaviors::each");
};

// diagnostic
/// Diagnostic for a handler whose parameters cannot be determined.
template <class Handler>
struct handler_needs_one_signature : detail::diagnostic {
  static_assert(detail::is_free_of<handler_needs_one_signature>,
                "casty::behaviors: a handler is overloaded, is not callable, or has a misplaced "
                "auto; pass one function for each message, with auto only for the context and "
                "the state after it");
};

// diagnostic
/// Diagnostic for a handler with an unsupported result type.
template <class Message, class Result>
struct handler_must_return_same_or_a_behavior : detail::diagnostic {
  static_assert(detail::is_free_of<handler_must_return_same_or_a_behavior>,
                "casty::behaviors: a handler has an unsupported result; return behaviors::same, "
                "a behavior of the same protocol, a state that can be assigned, the type in the "
                "message's reply_to (cast a number), or nothing if it has no reply_to");
};

// diagnostic
/// Diagnostic for a `mutable` lambda. Each handler has its own copy of the captures, so other
/// handlers would not see the change. Use `behaviors::with_state`.
template <class Message>
struct handler_has_mutable_captures_use_with_state : detail::diagnostic {
  static_assert(detail::is_free_of<handler_has_mutable_captures_use_with_state>,
                "casty::behaviors: a handler is mutable, but other handlers would not see its "
                "changes; keep the data in behaviors::with_state");
};

// diagnostic
/// Diagnostic for a handler that takes `Message&`. Take the message by value, `const&` or `&&`.
template <class Message>
struct handler_takes_message_by_mutable_reference : detail::diagnostic {
  static_assert(detail::is_free_of<handler_takes_message_by_mutable_reference>,
                "casty::behaviors: a handler takes its message by mutable reference; take it by "
                "value, const& or &&");
};

// diagnostic
/// Diagnostic for a handler with wrong arguments before the message. Allowed are the context of
/// this protocol and the state, in this order.
template <class Message, class... Arguments>
struct handler_must_take_context_then_state_then : detail::diagnostic {
  static_assert(detail::is_free_of<handler_must_take_context_then_state_then>,
                "casty::behaviors: a handler has unsupported parameters; write "
                "([actor_context<Protocol>&,] [State&,] Message), in this order, and use "
                "with_state if it takes a state");
};

// diagnostic
/// Diagnostic for a handler of `with_state` whose parameter has another type than the state.
template <class Message, class State, class Parameter>
struct handler_takes_another_state_than : detail::diagnostic {
  static_assert(detail::is_free_of<handler_takes_another_state_than>,
                "casty::behaviors::with_state: a handler takes another type than the first value "
                "of the state has; write that value with its type, such as std::int64_t{0}");
};

// diagnostic
/// Diagnostic for the handler of a request that returns a value of the state's type, which also
/// fits the reply.
template <class Message, class State>
struct handler_result_may_be_state_or_reply : detail::diagnostic {
  static_assert(detail::is_free_of<handler_result_may_be_state_or_reply>,
                "casty::behaviors::with_state: the result could be the next state or the reply; "
                "take State& to change the state, reply with reply_to.tell, and return "
                "behaviors::same");
};

// diagnostic
/// Diagnostic for a handler that takes the state by value, and returns neither the next state nor a
/// behavior. Its changes would be lost.
template <class Message, class State>
struct handler_changes_only_a_copy_of_the_state : detail::diagnostic {
  static_assert(detail::is_free_of<handler_changes_only_a_copy_of_the_state>,
                "casty::behaviors::with_state: a handler takes a copy of the state, so its changes "
                "would be lost; take State&, or const State& to read it");
};

// diagnostic
/// Diagnostic for a handler outside of `on_command` that takes a `command_context`.
template <class Message>
struct command_context_is_only_for_on_command : detail::diagnostic {
  static_assert(detail::is_free_of<command_context_is_only_for_on_command>,
                "casty::command_context: only the handlers of on_command can take it; remove the "
                "parameter, or take an actor_context in an ordinary behavior");
};

// diagnostic
/// Diagnostic for a `behaviors::otherwise` with an unsupported result type.
template <class Result>
struct otherwise_must_return_same_or_a_behavior : detail::diagnostic {
  static_assert(detail::is_free_of<otherwise_must_return_same_or_a_behavior>,
                "casty::behaviors::otherwise: the handler has an unsupported result; return "
                "behaviors::same, behaviors::unhandled or a behavior");
};

// diagnostic
/// Diagnostic for a `behaviors::otherwise` with wrong arguments. Its handler takes nothing or the
/// context of this protocol, and is not a `mutable` lambda.
template <class Protocol>
struct otherwise_takes_nothing_or_the_context_of : detail::diagnostic {
  static_assert(detail::is_free_of<otherwise_takes_nothing_or_the_context_of>,
                "casty::behaviors::otherwise: the handler cannot be called; take nothing or only "
                "the context, and do not make it mutable");
};

// diagnostic
/// Diagnostic for a `behaviors::otherwise` with a parameter among the handlers of events.
template <class Event>
struct otherwise_gets_no_argument_for : detail::diagnostic {
  static_assert(detail::is_free_of<otherwise_gets_no_argument_for>,
                "casty::behaviors::otherwise: the handlers of events have no context; take no "
                "parameter, or use behaviors::each to get the event");
};

// diagnostic
/// Diagnostic for a request whose handler, or `behaviors::otherwise`, returns nothing.
template <class Request>
struct handler_returns_nothing_for_request : detail::diagnostic {
  static_assert(
      detail::is_free_of<handler_returns_nothing_for_request>,
      "casty::behaviors: the handler of a request returns nothing; return the reply, or return "
      "behaviors::same after you have replied to the request, kept it or forwarded it");
};

// diagnostic
/// Diagnostic for a returned reply to a request whose fields cannot be listed.
template <class Request>
struct result_cannot_reach_the_reply_to_of : detail::diagnostic {
  static_assert(detail::is_free_of<result_cannot_reach_the_reply_to_of>,
                "casty::behaviors: a base class, an array or more than 12 fields hide where the "
                "returned reply goes, as do a union and std::tuple_size; "
                "give the request's reply_to field the name reply_to");
};

// diagnostic
/// Diagnostic for a `behaviors::each` whose function does not accept one of the listed messages.
template <class Message>
struct each_cannot_call_its_function_with : detail::diagnostic {
  static_assert(detail::is_free_of<each_cannot_call_its_function_with>,
                "casty::behaviors::each: the function does not accept a listed message; take "
                "([context&,] [state,] message), with the message by value, const& or && and the "
                "state const in on_command, and do not make it mutable");
};

// diagnostic
/// Diagnostic for a `behaviors::each` whose function accepts a message after different parameters.
template <class Message>
struct each_has_several_overloads_for : detail::diagnostic {
  static_assert(detail::is_free_of<each_has_several_overloads_for>,
                "casty::behaviors::each: overloads with different leading parameters accept one "
                "message; let all of them take the same context and state");
};

// diagnostic
/// Diagnostic for a `behaviors::stash` among the handlers of an entity or a projection.
template <class Protocol>
struct stash_needs_a_later_behavior_of : detail::diagnostic {
  static_assert(
      detail::is_free_of<stash_needs_a_later_behavior_of>,
      "casty::behaviors::stash: the handlers of an entity or a projection never change, so the "
      "messages would wait forever; handle them, and keep pending work in the state");
};

}  // namespace casty
