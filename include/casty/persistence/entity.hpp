/// @file
/// `behaviors::entity`: the short form of a durable entity, in which the safe way is the default.
///
/// Includes cereal.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "casty/persistence/calls.hpp"  // IWYU pragma: export
#include "casty/persistence/detail/short_entity.hpp"
#include "casty/persistence/entity_context.hpp"  // IWYU pragma: export
#include "casty/persistence/event_sourcing.hpp"  // IWYU pragma: export
#include "casty/persistence/verdict.hpp"         // IWYU pragma: export
#include "casty/persistence/watched.hpp"         // IWYU pragma: export

namespace casty {

class clustered_actor_system;

/// The code of an entity, without an id and a journal. Pass it to `clustered_actor_system::host`.
///
/// @thread  Any.
template <class Protocol>
class entity_behavior {
 public:
  // For `behaviors::entity`.
  explicit entity_behavior(std::shared_ptr<const detail::entity_code> code) noexcept
      : code_(std::move(code)) {}

  /// Returns an ordinary behavior for one entity, which any `actor_system` can spawn. It has no
  /// outbox, and its reminders and calls wait while it does not run.
  ///
  /// @param id         Its name in the journal. Only one actor at a time may use it.
  /// @param snapshots  See `entity_options::snapshots`.
  /// @throws           `casty::error` with bad_argument for snapshots of a state that is not
  ///                   serializable.
  [[nodiscard]] behavior<Protocol> stored_in(
      const journal& store, std::string id,
      const std::optional<snapshot_policy>& snapshots = {}) const {
    return detail::behavior_access::retype<Protocol>(
        detail::stored_entity(code_, store, std::move(id), snapshots));
  }

 private:
  friend clustered_actor_system;

  std::shared_ptr<const detail::entity_code> code_;
};

namespace behaviors {

/// Describes a durable entity: its initial state, its handlers, and a `casty::perform` for each
/// kind of its calls to the outside. It stores the same bytes as `event_sourced`.
///
/// The handlers of `on_command` have this form:
///
///     ([entity_context<Protocol, Events>&,] [const State&,] Message) -> its reply, or void
///
/// - The reply is sent when all work of the context is durable. The handler finds `ignored` in the
///   message's `reply_to`.
/// - If the reply is a `verdict`, a rejection discards that work.
/// - An exception fails only its command. The ask then fails with `errc::handler_failed`.
/// - Handlers cannot wait. All entities of a type share them, on several threads.
///
/// @tparam State  Must be copyable. Snapshots need a serializable one, and default snapshots a
///                `wire::proven` one.
template <class State, class OnEvent, class OnCommand, class... Calls>
[[nodiscard]] entity_behavior<typename OnCommand::protocol> entity(
    State initial_state, OnEvent on_event, OnCommand on_command,
    detail::performer_of<Calls>... performers) {
  using code = detail::typed_code<State, OnEvent, OnCommand>;
  using commands = typename OnCommand::protocol;
  using events = typename OnEvent::protocol;
  using flaw = typename detail::first_of<decltype(detail::check_events<State, events>(
                                             typename OnEvent::types{}, messages_of<events>{})),
                                         decltype(code::rules::template check<Calls...>(
                                             messages_of<commands>{}))>::type;
  if constexpr (!std::is_same_v<flaw, detail::no_complaint>) {
    decltype(explain(flaw{}))::see();
    return entity_behavior<commands>(nullptr);
  } else if constexpr (!detail::has_clear_names<messages_of<events>>) {
    decltype(detail::explain_clash(messages_of<events>{}))::see();
    return entity_behavior<commands>(nullptr);
  } else {
    detail::entity_code untyped{
        &detail::short_entity<code>::start,
        detail::codec_if_storable<State>(),
        messages_of<commands>::size,
        {std::move(performers.untyped)...},
        detail::names_of_entity<State, messages_of<events>, messages_of<commands>, Calls...>};
    auto* const made = new code{std::move(untyped), std::move(initial_state), std::move(on_event),
                                std::move(on_command)};
    made->untyped_initial_state = std::addressof(made->initial_state);
    made->make_spare = &detail::short_entity<code>::make_spare;
    return entity_behavior<commands>(std::shared_ptr<const detail::entity_code>(made));
  }
}

}  // namespace behaviors

}  // namespace casty
