/// @file
/// Event-sourced actors: commands produce events, events change the state, and replies are sent
/// only after the events are durable.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <type_traits>
#include <utility>

#include "casty/core/behaviors.hpp"
#include "casty/core/detail/diagnostic.hpp"
#include "casty/persistence/detail/entity.hpp"
#include "casty/persistence/effect.hpp"
#include "casty/persistence/event_names.hpp"
#include "casty/persistence/events.hpp"
#include "casty/persistence/journal.hpp"
#include "casty/persistence/snapshot_policy.hpp"  // IWYU pragma: export

namespace casty {

// diagnostic
/// Diagnostic for an event handler that does not return the state.
template <class Event, class Result>
struct event_handler_must_return_the_state : detail::diagnostic {
  static_assert(detail::is_free_of<event_handler_must_return_the_state>,
                "casty::on_event: an event handler does not return the state; return the next "
                "state, or, only in behaviors::entity, take State& and return nothing");
};

// diagnostic
/// Diagnostic for a command handler with an unsupported result. Allowed are an outcome, events of
/// the protocol, and a task of these.
template <class Command, class Result>
struct command_handler_must_return_same_or_persisted_events : detail::diagnostic {
  static_assert(detail::is_free_of<command_handler_must_return_same_or_persisted_events>,
                "casty::on_command: a command handler has an unsupported result; return "
                "behaviors::same, persisted events of the protocol, an effect, the type in the "
                "command's reply_to, or a task of these");
};

// diagnostic
/// Diagnostic for a command handler that takes `State&`. Only events change the state.
template <class Command>
struct command_cannot_change_the_state_use_persist : detail::diagnostic {
  static_assert(detail::is_free_of<command_cannot_change_the_state_use_persist>,
                "casty::on_command: a command handler cannot change the state; take const State&, "
                "and persist an event that makes the change");
};

namespace detail {

template <template <class, class> class Diagnostic, class Protocol, class Tag, class... Handlers>
consteval auto complaint_of_results(meta::type_list<>) {
  return complaint_of<Protocol, Tag, Handlers...>{};
}
template <template <class, class> class Diagnostic, class Protocol, class Tag, class... Handlers,
          class First, class... Rest>
consteval auto complaint_of_results(meta::type_list<First, Rest...>) {
  using form = typename described<Protocol, Tag, First>::shape;
  if constexpr (form::flaw == defect::result && !fails_to_reply<form, Tag>) {
    return complaint<Diagnostic, typename form::message, typename form::result>{};
  } else {
    return detail::complaint_of_results<Diagnostic, Protocol, Tag, Handlers...>(
        meta::type_list<Rest...>{});
  }
}

template <template <class, class> class Diagnostic, class Protocol, class Tag, class... Handlers>
consteval auto first_complaint(meta::type_list<Handlers...> handlers) {
  return detail::complaint_of_results<Diagnostic, Protocol, Tag, Handlers...>(handlers);
}

struct no_complaint {};

template <class... Complaints>
struct first_of {
  using type = no_complaint;
};
template <class First, class... Rest>
struct first_of<First, Rest...> {
  using type = First;
};
template <class... Rest>
struct first_of<no_complaint, Rest...> : first_of<Rest...> {};

// `auto& state` looks like `State&`, but also takes a constant.
template <class Handler, class Form, class State>
concept changes_state =
    std::is_same_v<typename Form::state_parameter, State&> &&
    !std::is_invocable_v<const Handler&, const State&, typename Form::parameter> &&
    !std::is_invocable_v<const Handler&, typename Form::first, const State&,
                         typename Form::parameter>;

template <class Protocol, class Tag, class Handler>
struct change_of_state : first_of<> {};
template <class Protocol, class Tag, class Handler>
  requires changes_state<Handler, typename described<Protocol, Tag, Handler>::shape,
                         typename rules<Tag>::state>
struct change_of_state<Protocol, Tag, Handler> {
  using type = complaint<command_cannot_change_the_state_use_persist,
                         typename described<Protocol, Tag, Handler>::shape::message>;
};
template <class Protocol, class Tag, class... Handlers>
struct change_of_state<Protocol, Tag, meta::type_list<Handlers...>>
    : first_of<typename change_of_state<Protocol, Tag, Handlers>::type...> {};

// The diagnostic for the first event that cannot be serialized.
template <class First, class... Rest>
consteval auto flaw_among(meta::type_list<First, Rest...>) {
  if constexpr (sizeof...(Rest) == 0 || !wire::detail::storable<First>) {
    return wire::detail::stored_flaw<First>{};
  } else {
    return detail::flaw_among(meta::type_list<Rest...>{});
  }
}

}  // namespace detail

/// The handlers that apply events to the state, one for each event of the protocol:
///
///     (State | const State&, Event | const Event&) -> State
///     (State&, Event | const Event&) -> void                    // only in `behaviors::entity`
///
/// They must be pure functions, because they run again at each recovery. An exception from one of
/// them is a failure of the actor; no event of the command has then been persisted.
template <class EventProtocol, class... Handlers>
[[nodiscard]] detail::handlers_of<EventProtocol, Handlers...> on_event(Handlers... handlers) {
  return {detail::handlers_of<EventProtocol, Handlers...>::flat::take(handlers...)};
}

/// The handlers of commands, one for each message of the actor's protocol:
///
///     ([ctx&,] [const State&,] Command…) -> outcome | persisted events | effect | task of these
///
/// A handler that persists nothing may also return its reply or nothing, as in `receive`.
/// `ctx` is an `actor_context`, or a `command_context`. `behaviors::entity` has its own rules.
template <class Protocol, class... Handlers>
[[nodiscard]] detail::handlers_of<Protocol, Handlers...> on_command(Handlers... handlers) {
  return {detail::handlers_of<Protocol, Handlers...>::flat::take(handlers...)};
}

/// The parts of an event-sourced actor, for `behaviors::event_sourced`.
template <class State, class OnEvent, class OnCommand>
struct event_sourcing {
  /// Identifies the entity in its journal forever. Only one actor at a time may use it.
  std::string entity_id;
  casty::journal journal;
  State initial_state;
  OnEvent on_event;
  OnCommand on_command;
  snapshot_policy snapshots = {};
  /// The most commands whose events are persisted together, at least 1. Above 1, the actor handles
  /// the commands in its mailbox before it writes, and all their replies wait for that write. A
  /// handler may then see events that are never stored, and its other messages do not wait.
  std::uint32_t commands_per_write = 1;
  /// The version of the event handlers and the initial state. With 0, each new build replays the
  /// events instead of loading its snapshots. With another number, only a change of it does.
  std::uint32_t replay_version = 0;
  /// Called with the state after each recovery, before the next command.
  std::type_identity_t<
      std::function<void(actor_context<typename OnCommand::protocol>&, const State&)>>
      after_recovery = {};
};

namespace behaviors {

/// An actor whose state is the result of its events, applied to the initial state. It replays the
/// events when it starts or restarts, before its first command. It handles one command at a time,
/// and persists the events of a command together. See `commands_per_write` for a busy actor.
///
/// - Replies to a command are sent after its events are durable. Other messages that the handler
///   sends are sent immediately.
/// - If the events cannot be persisted, asks fail with `errc::persist_failed`, and replies to
///   actors become dead letters. The state remains unchanged, and the actor fails with the error of
///   the journal.
/// - The journal rejects a second actor for the same entity, which then fails with
///   `errc::conflict`.
/// - A stored event that cannot be read fails the actor. Events are never skipped, but unknown
///   fields at their end are: see `snapshot_policy::drops_unknown_fields`.
///
/// @tparam State  Must be copyable, and serializable if snapshots are used.
/// @throws        `casty::error` with bad_argument if snapshots are enabled for a state that is not
///                serializable without loss, or if `commands_per_write` is 0.
template <class State, class OnEvent, class OnCommand>
[[nodiscard]] auto event_sourced(event_sourcing<State, OnEvent, OnCommand> parts) {
  using commands = typename OnCommand::protocol;
  using events = typename OnEvent::protocol;
  using event_tag = detail::event_state<State>;
  using command_tag = detail::command_state<State, events, commands>;
  using event_flaw = decltype(detail::flaw_among(messages_of<events>{}));
  using state_change =
      typename detail::change_of_state<commands, command_tag, typename OnCommand::types>::type;
  if constexpr (!detail::all_fit<events, event_tag, typename OnEvent::types>) {
    using diagnostic =
        decltype(detail::first_complaint<event_handler_must_return_the_state, events, event_tag>(
            typename OnEvent::types{}));
    decltype(explain(diagnostic{}))::see();
    return behavior<commands>(outcome::stopped);
  } else if constexpr (!detail::all_fit<commands, command_tag, typename OnCommand::types>) {
    using diagnostic =
        decltype(detail::first_complaint<command_handler_must_return_same_or_persisted_events,
                                         commands, command_tag>(typename OnCommand::types{}));
    decltype(explain(diagnostic{}))::see();
    return behavior<commands>(outcome::stopped);
  } else if constexpr (!std::is_same_v<state_change, detail::no_complaint>) {
    decltype(explain(state_change{}))::see();
    return behavior<commands>(outcome::stopped);
  } else if constexpr (!std::is_same_v<event_flaw, wire::detail::no_flaw>) {
    decltype(explain(event_flaw{}))::see();
    return behavior<commands>(outcome::stopped);
  } else if constexpr (!detail::has_clear_names<messages_of<events>>) {
    decltype(detail::explain_clash(messages_of<events>{}))::see();
    return behavior<commands>(outcome::stopped);
  } else {
    if constexpr (!wire::detail::storable<State>) {
      detail::refuse_snapshots(parts.entity_id, parts.snapshots.events);
    } else if constexpr (wire::detail::is_guessed<State>) {
      detail::refuse_unproven_snapshots(parts.entity_id, parts.snapshots.events,
                                        wire::detail::guess_text<State>);
    }
    if (parts.commands_per_write == 0) {
      detail::refuse_empty_batches(parts.entity_id);
    }
    return behaviors::setup<commands>([parts = std::move(parts)](actor_context<commands>& ctx) {
      return detail::make_entity<commands, events>(parts, ctx);
    });
  }
}

}  // namespace behaviors

}  // namespace casty
