/// @file
/// `type_settings`: the final options of a sharded type on this node.
///
/// The functions of this file are the only readers of a type's configuration. They take each option
/// from the code, then from `[actors.TYPE]`, then from `[defaults]`, and otherwise use the default
/// of the type's form. All of them throw `casty::error` with bad_argument for an invalid option.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "casty/cluster/detail/shard_directory.hpp"
#include "casty/persistence/journal.hpp"
#include "casty/sharding/detail/shard_region.hpp"
#include "replication/chosen_options.hpp"
#include "sharding/spawn_rules.hpp"
#include "sharding/type_limits.hpp"

namespace casty::cluster {
struct shard_definition;
}  // namespace casty::cluster

namespace casty::sharding {

/// The way in which this node has opened a type.
enum class type_form : std::uint8_t {
  hosted,     // `host`
  sharded,    // `behaviors::sharded`
  singleton,  // `behaviors::singleton`
  data,       // distributed data
  client,     // a client only sends to the type, and does not have its options
};

/// A zero or an empty value means "none" or "no limit", and never "as configured".
/// `sharding_options` explains the fields with the same names.
struct type_settings {
  type_form form = type_form::sharded;
  /// The name and the shards. `open_shards` adds the protocol and the kind of storage.
  detail::shard_type_options placement = {};
  duration passivate_after = {};
  bool passivates_all = true;  // otherwise only entities that are event-sourced
  std::optional<casty::journal> remember_in = {};
  std::optional<casty::journal> journal = {};
  std::optional<casty::replication::chosen_options> replication = {};
  std::optional<std::string> name_prefix = {};
  std::string descendant_separator = {};
  bool starts_empty = false;
  spawn_settings spawn = {};
  chosen_limits limits = {};
  std::optional<std::string> replay_version = {};
  bool replays_in_background = false;
  double walk_share = 0;

  bool searches_for_prefix = false;  // see prefix_check.hpp
  bool expects_events = false;       // see `type_storage::end_event_check`
};

/// For `host`. The result has a journal and a prefix.
[[nodiscard]] type_settings resolve(clustered_actor_system& node, std::string_view type,
                                    const entity_options& code);
/// For `behaviors::sharded`.
[[nodiscard]] type_settings resolve(clustered_actor_system& node, std::string_view type,
                                    const sharding_options& code);
[[nodiscard]] type_settings resolve_singleton(clustered_actor_system& node, std::string_view type,
                                              sharding_options code);
[[nodiscard]] type_settings resolve_data(clustered_actor_system& node, std::string_view type,
                                         sharding_options code);
/// @param definition  The type as the members have opened it.
[[nodiscard]] type_settings resolve_for_client(clustered_actor_system& client,
                                               std::string_view type,
                                               const cluster::shard_definition& definition);

}  // namespace casty::sharding

namespace casty::detail {

/// Like the overload in shard_region.hpp, for a type of any form.
[[nodiscard]] shard_actors open_shards(clustered_actor_system& node, const shard_protocol& protocol,
                                       const entity_factory& make_entity,
                                       const sharding::type_settings& settings);

}  // namespace casty::detail
