/// @file
/// The code and the options that the entities of `behaviors::entity` share, and the compiled
/// functions of their shell.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "casty/persistence/detail/entity_base.hpp"
#include "casty/persistence/snapshot_policy.hpp"
#include "casty/persistence/watched.hpp"
#include "casty/runtime/log.hpp"
#include "casty/wire/detail/names.hpp"

namespace casty::detail {

class performer;
class rebuilt_snapshot;
class stored_names;
struct hosted_meter;

/// The arguments of `behaviors::entity`. A derived struct has those with the user's types.
struct entity_code {
  /// `instance` outlives the behavior.
  behavior_base (*start)(const entity_instance& instance, cell* self);
  const state_codec* codec;  // null: the state is not serializable
  std::size_t messages;      // of the protocol
  std::vector<std::shared_ptr<const performer>> performers;
  std::span<const wire::detail::named_value> names;  // of the state, events, commands and calls
  const void* untyped_initial_state = nullptr;
  /// An entity that handles no message, for a replay beside the real one. `instance` outlives it.
  std::shared_ptr<entity_base> (*make_spare)(const entity_instance& instance, cell* self) = nullptr;
};

template <class State, class Events, class Commands, class... Calls>
inline constexpr std::array<wire::detail::named_value, 0> names_of_entity = {};
template <class State, class... Events, class... Commands, class... Calls>
inline constexpr std::array<wire::detail::named_value,
                            1 + sizeof...(Events) + sizeof...(Commands) + sizeof...(Calls)>
    names_of_entity<State, meta::type_list<Events...>, meta::type_list<Commands...>, Calls...>{
        wire::detail::as_named<State>, wire::detail::as_named<Events>...,
        wire::detail::as_named<Commands>..., wire::detail::as_named<Calls>...};

/// The entities of one type on one node, or a single actor of `stored_in`.
///
/// @thread  Any. It is constant while entities run.
struct entity_kind {
  std::shared_ptr<const entity_code> code;
  casty::journal journal;
  std::string prefix = {};
  std::uint32_t commands_per_write = 1;
  snapshot_policy snapshots = {};
  /// The label of snapshots that are only a cache: see snapshot_cache.hpp.
  std::optional<stored_type> cache = {};
  /// Only with `replays_in_background`: the label of states that began with a discarded snapshot.
  std::optional<stored_type> provisional_cache = {};
  /// The options have no policy, and the type has a cache.
  bool has_default_snapshots = false;
  /// The options leave the snapshots to casty, but the state is not proven.
  bool lacks_default_snapshots = false;
  /// The type is hosted, and each new build discards its cache.
  bool lacks_replay_version = false;
  std::shared_ptr<hosted_meter> meter = {};
  std::vector<actor_handle> runners = {};  // one for each performer
  bool is_hosted = false;
  std::shared_ptr<stored_names> names = {};
  std::shared_ptr<rebuilt_snapshot> rebuilt = {};  // null unless the type has a walk
};

struct entity_instance {
  std::shared_ptr<const entity_kind> kind;
  std::string id;
  std::string name;  // in the journal
};

/// The behavior of `entity_behavior::stored_in`.
[[nodiscard]] behavior_base stored_entity(std::shared_ptr<const entity_code> code, journal store,
                                          std::string id, std::optional<snapshot_policy> snapshots);

/// Takes the entity, also if it throws. It saves each type of entity a control block of its own.
[[nodiscard]] std::shared_ptr<entity_base> shared_entity(entity_base* made,
                                                         void (*destroy)(entity_base*) noexcept);

// For the handler that is running.
[[nodiscard]] cell* actor_of(const entity_base& entity) noexcept;
[[nodiscard]] logger logger_of(const entity_base& entity) noexcept;
/// Drops the events and the other work of a rejected command.
void reject_command(entity_base& entity, std::vector<stored_value>& records) noexcept;
/// The same for a handler that has returned an error. A delivery has no asker who would learn of
/// it, so its error is thrown, and the delivery is retried.
void fail_command(entity_base& entity, std::vector<stored_value>& records, const error& failure);
/// Returns the key of the call.
[[nodiscard]] std::string begin_call(entity_base& entity, stored_message&& call,
                                     std::optional<duration> time_limit);
/// Ends a call with the command. False if it is not open, so its outcome does not count.
[[nodiscard]] bool end_call(entity_base& entity, std::string_view key);
void add_watcher(entity_base& entity, const actor_ref<entity_changed>& watcher);

}  // namespace casty::detail
