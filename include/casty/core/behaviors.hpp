/// @file
/// The functions that make behaviors, in the namespace `casty::behaviors`.
#pragma once

#include <type_traits>
#include <utility>

#include "casty/core/detail/closure.hpp"
#include "casty/core/detail/diagnostics.hpp"
#include "casty/core/lifecycle.hpp"

namespace casty {

// diagnostic
/// Diagnostic for a `behaviors::setup` whose factory does not take the context of this protocol,
/// does not return a behavior of this protocol, or is a `mutable` lambda.
template <class Protocol>
struct setup_must_take_the_context_and_give_a_behavior_of : detail::diagnostic {
  static_assert(detail::is_free_of<setup_must_take_the_context_and_give_a_behavior_of>,
                "casty::behaviors::setup: the factory has the wrong form; take "
                "actor_context<Protocol>&, return behavior<Protocol>, and do not make it mutable");
};

namespace detail {

template <class Protocol, class Factory>
struct setup_closure {
  [[no_unique_address]] Factory factory;

  static void enter(cell* self, void* slot, behavior_base& inner) {
    const Factory& factory = closure_storage<setup_closure>::stored_in(slot).factory;
    auto& ctx = *::new (stable_context(self)) actor_context<Protocol>(self);
    inner = behavior<Protocol>(factory(ctx));
  }
  static constexpr interceptor_operations layer{&enter, nullptr, nullptr, nullptr, true};
  static constexpr behavior_operations operations =
      closure_storage<setup_closure>::operations(&layer);
};

template <class Protocol, class Factory>
inline constexpr bool is_clonable<setup_closure<Protocol, Factory>> =
    std::is_copy_constructible_v<Factory> && has_copyable_fields<Factory>;

// Adapts a member function of the state to a handler.
template <class State, class Member, class Arguments = typename signature<Member>::arguments>
struct member_handler;
template <class State, class Member, class Message>
struct member_handler<State, Member, meta::type_list<Message>> {
  typename signature<Member>::result operator()(State& state, Message message) const {
    return (state.*member)(static_cast<Message&&>(message));
  }
  Member member;
};
template <class State, class Member, class Context, class Message>
struct member_handler<State, Member, meta::type_list<Context, Message>> {
  typename signature<Member>::result operator()(Context context, State& state,
                                                Message message) const {
    return (state.*member)(static_cast<Context&&>(context), static_cast<Message&&>(message));
  }
  Member member;
};

template <class State, class Handler>
[[nodiscard]] auto as_handler(Handler& handler) {
  if constexpr (std::is_member_function_pointer_v<Handler>) {
    return member_handler<State, Handler>{handler};
  } else {
    return Handler(std::move(handler));
  }
}

}  // namespace detail

namespace behaviors {

/// Lists messages that a behavior drops on purpose; pass it to `receive` or `with_state` like a
/// handler. Dropping a request fails its ask with `errc::no_reply`.
template <class... Messages>
  requires detail::all_messages<Messages...>
inline constexpr detail::ignore_t<Messages...> ignore{};

/// A handler for all messages without a handler of their own. It must be the last argument.
///
///     ([ctx&]) -> outcome | behavior | task<behavior>
template <class Handler>
[[nodiscard]] constexpr detail::otherwise_t<std::decay_t<Handler>> otherwise(Handler&& handler) {
  return {std::forward<Handler>(handler)};
}

/// A behavior that handles each message of `Protocol` with exactly one of `handlers`:
///
///     ([ctx&,] Message | const Message& | Message&&) -> outcome | behavior | task<behavior>
///
/// Handlers are lambdas or pointers to functions, selected by the exact type of the message. If
/// handlers and protocol do not match, one compile error names all the messages concerned.
template <class Protocol, class... Handlers>
[[nodiscard]] behavior<Protocol> receive(Handlers... handlers) {
  if constexpr (detail::fits<Protocol, no_state, Handlers...>) {
    no_state none;
    return detail::make_behavior<Protocol>(none, handlers...);
  } else {
    using complaint = detail::complaint_of<Protocol, no_state, Handlers...>;
    decltype(explain(complaint{}))::see();
    return outcome::stopped;
  }
}

/// Like `receive`, for handlers that share a state. A handler changes the state in place, or
/// returns a new one:
///
///     ([ctx&,] [State& | const State&,] Message…) -> outcome | behavior | task<behavior> | State
///
/// Write the type of the state: a first parameter of type `auto&` is the context.
///
/// Member functions of the state can be handlers, too: `with_state<Account>(Ledger{},
/// &Ledger::deposit, &Ledger::withdraw)`. They take `([ctx&,] Message…)`.
///
/// @tparam State  May be move-only; then the behavior cannot be copied. Handlers can return a new
///                state only if `State` is move-assignable, or its move constructor does not throw.
///                A class whose private members include a container of move-only elements must
///                declare a move constructor, or else it seems copyable.
template <class Protocol, class State, class... Handlers>
[[nodiscard]] behavior<Protocol> with_state(State state, Handlers... handlers) {
  if constexpr (meta::any_of<std::is_member_function_pointer_v<Handlers>...>) {
    return behaviors::with_state<Protocol>(std::move(state),
                                           detail::as_handler<State>(handlers)...);
  } else if constexpr (detail::fits<Protocol, State, Handlers...>) {
    return detail::make_behavior<Protocol>(state, handlers...);
  } else {
    using complaint = detail::complaint_of<Protocol, State, Handlers...>;
    decltype(explain(complaint{}))::see();
    return outcome::stopped;
  }
}

/// A behavior that `factory` makes when the actor starts, and again at each restart:
///
///     (actor_context<Protocol>&) -> behavior<Protocol>
///
/// The factory may capture the context by reference: it stays valid until the actor stops. The
/// factory may return `behaviors::stopped`, but no other outcome: `same`, `unhandled` and `restart`
/// fail the actor with `errc::bad_behavior`.
template <class Protocol, class Factory>
[[nodiscard]] behavior<Protocol> setup(Factory factory) {
  if constexpr (std::is_invocable_r_v<behavior<Protocol>, const Factory&,
                                      actor_context<Protocol>&>) {
    using closure = detail::setup_closure<Protocol, Factory>;
    (void)&detail::if_this_copy_fails_hold_the_value_in_a_unique_ptr<closure>;  // see make_behavior
    return detail::behavior_access::make<Protocol, closure>(closure::operations,
                                                            std::move(factory));
  } else {
    setup_must_take_the_context_and_give_a_behavior_of<Protocol>::see();
    return outcome::stopped;
  }
}

/// Adds a supervision strategy to a behavior. The strategy decides what happens when a handler, a
/// setup or a hook of `inner` throws.
///
/// Strategies nest. The innermost strategy decides first. It passes a failure to the next outer one
/// if it escalates, or if the restart limit is exceeded. See `one_for_one_strategy`.
///
/// @throws  `casty::error` with `errc::not_copyable` if `inner` cannot be copied, because a restart
///          needs a copy. Create such a behavior in a `setup`, which runs again at each restart.
template <class Protocol>
[[nodiscard]] behavior<Protocol> supervise(behavior<Protocol> inner,
                                           one_for_one_strategy strategy) {
  return detail::behavior_access::make<Protocol, detail::supervised>(
      detail::supervised::operations,
      detail::supervise(std::move(inner), {std::move(strategy), false}));
}
template <class Protocol>
[[nodiscard]] behavior<Protocol> supervise(behavior<Protocol> inner,
                                           all_for_one_strategy strategy) {
  return detail::behavior_access::make<Protocol, detail::supervised>(
      detail::supervised::operations,
      detail::supervise(std::move(inner), {{strategy.max_restarts, strategy.within,
                                            std::move(strategy.decider), strategy.backoff},
                                           true}));
}

/// Adds hooks to a behavior, which run when the actor starts, stops and restarts:
/// `with_lifecycle(worker(), {.pre_start = [](auto& ctx) { … }})`.
template <class Protocol>
[[nodiscard]] behavior<Protocol> with_lifecycle(
    behavior<Protocol> inner, lifecycle_hooks<std::type_identity_t<Protocol>> hooks) {
  using closure = detail::hooked<Protocol>;
  return detail::behavior_access::make<Protocol, closure>(
      closure::operations, static_cast<detail::behavior_base&&>(inner), std::move(hooks));
}

}  // namespace behaviors

}  // namespace casty
