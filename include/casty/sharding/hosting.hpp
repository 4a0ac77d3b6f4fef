/// @file
/// `clustered_actor_system::host`: runs the entities of `behaviors::entity` in a cluster.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "casty/persistence/snapshot_policy.hpp"
#include "casty/sharding/sharded.hpp"

namespace casty {

/// Options of a hosted type. One that is not set comes from `[actors.TYPE]` or `[defaults]` of the
/// configuration, if that has such a key. Otherwise it has the default that is named here.
/// `sharding_options` explains the options that both have.
struct entity_options {
  /// The name of an entity in the journal is this text and its id. The default is the name of the
  /// type and "/". A type that has stored entities before must keep their prefix.
  std::optional<std::string> name_prefix = {};
  std::optional<std::uint32_t> num_shards = {};  ///< 100
  std::optional<casty::journal> journal = {};    ///< `clustered_actor_system::storage`
  std::string role = {};                         ///< all members
  replication_options replication = {};          ///< two replicas; none in PostgreSQL
  casty::mailbox mailbox = {.capacity = mailbox::as_configured};
  duration passivate_after = duration::seconds(120);
  /// By default, snapshots are only a cache. One is taken after 100 records, or later if the state
  /// is larger than they are. No event is deleted. After a deployment, a background **walk**
  /// replays each entity, and checks or rebuilds its snapshot. With this option, snapshots follow
  /// the rules of `event_sourced`, and there is no walk; `snapshot_policy{}` turns them off.
  std::optional<snapshot_policy> snapshots = {};
  std::uint32_t commands_per_write = 64;  ///< at least 1
  /// Accepts a start without data that casty has found in another form, storage or type.
  bool starts_empty = false;

  std::optional<bool> skips_late = {};            ///< true
  std::optional<duration> wait_max = {};          ///< 2 s
  std::optional<std::uint32_t> waking_max = {};   ///< 64
  std::optional<std::uint32_t> running_max = {};  ///< 100,000
  // 0 stands for the configuration, or the default.
  std::uint32_t reminders_max = 0;
  std::uint32_t deliveries_max = 0;
  std::uint32_t stored_bytes_max = 0;
  duration keep_keys_for = {};
  std::uint32_t keys_max = 0;

  /// The version of the event handlers. A text that you have not used before discards the
  /// snapshots. Unless `replays_in_background` is set, no request then sees a former state.
  ///
  /// Without this option, every new build or version of the program discards the snapshots. If a
  /// handler changes while the text stays, entities keep their former states until the walk has
  /// corrected them. It must not be empty, and cannot be combined with `deletes_events`.
  std::optional<std::string> replay_version = {};
  /// While the walk has not replaced a discarded snapshot, the entity starts from it, if it can be
  /// read. A field that the state has gained has its default until then. Without this option, which
  /// is the default, requests wait for a replay of all events.
  std::optional<bool> replays_in_background = {};
  /// The part of the time in which the walk of this type may work on a node, from 0 to 1. The
  /// default is 0.1. With 0, there is no walk.
  std::optional<double> walk_share = {};
};

namespace detail {

struct entity_code;

[[nodiscard]] shard_actors host_entities(clustered_actor_system& node, std::string_view name,
                                         const shard_protocol& protocol,
                                         const std::shared_ptr<const entity_code>& code,
                                         const entity_options& options);

}  // namespace detail

template <class Protocol>
sharded_ref<Protocol> clustered_actor_system::host(entity_type<Protocol> type,
                                                   const entity_behavior<Protocol>& entity) {
  return host(type, entity, entity_options());
}

template <class Protocol>
sharded_ref<Protocol> clustered_actor_system::host(entity_type<Protocol> type,
                                                   const entity_behavior<Protocol>& entity,
                                                   const entity_options& options) {
  if constexpr (detail::is_sendable<Protocol>) {
    sharded_ref<Protocol> hosted(detail::host_entities(
        *this, type.name(), detail::shard_protocol_of<Protocol>(), entity.code_, options));
    detail::share_hosted_flag(inside(), type.name(), hosted.is_hosted_);
    return hosted;
  } else {
    decltype(explain(detail::unsendable_message_of<Protocol>{}))::see();
    detail::throw_error(errc::bad_argument);
  }
}

}  // namespace casty
