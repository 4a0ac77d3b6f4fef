/// @file
/// Sharding: entities, which are actors with an id, spread over the members of a cluster.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "casty/actor.hpp"
#include "casty/cluster/system.hpp"
#include "casty/core/detail/diagnostic.hpp"
#include "casty/persistence/journal.hpp"
#include "casty/replication/options.hpp"  // IWYU pragma: export
#include "casty/sharding/detail/shard_region.hpp"
#include "casty/sharding/entity_ref.hpp"  // IWYU pragma: export
#include "casty/sharding/entity_type.hpp"

namespace casty {

/// Options of a type of entities. All nodes must use the same `num_shards`, `role`, `strategy` and
/// `pinned_to`, and the same journals. `[actors.TYPE]` in the configuration provides `mailbox`,
/// `supervision`, `dispatcher`, `threads`, `num_shards` and `replication` if they are not set here.
struct sharding_options {
  /// Entities are grouped into shards, which move between members as a whole. From 1 to 4,096,
  /// and 100 by default.
  std::optional<std::uint32_t> num_shards = {};
  /// Only members with this role run entities; the others send messages to them. Empty: all.
  std::string role = {};
  /// An entity stops when it has received no message for this time, or for up to twice as long. Its
  /// next message starts it again, so it loses a state that it has not stored. 0: never. The
  /// default, a negative time, stops an event-sourced entity after 120 s, and any other never.
  duration passivate_after = duration::seconds(-1);
  /// Entities start again after a move of their shard, without waiting for a message, and are not
  /// stopped when they are idle. Their ids are stored in this journal, which all nodes use. An
  /// entity that stops by itself, with `behaviors::stopped` or `passivate`, is removed from it.
  std::optional<casty::journal> remember_in = {};
  /// Chooses the members for the shards. By default, all members have the same number of shards, or
  /// one more.
  shard_strategy strategy = {};
  /// Addresses of nodes that each keep a fixed part of the shards, for a journal file on each node.
  /// The shards never move: while a node is down, its entities are unavailable. To change this list
  /// or `num_shards`, export the data, and import it into a new cluster.
  std::vector<std::string> pinned_to = {};
  /// Of each entity. `backpressure` and `throw_error` act like `drop_new`.
  casty::mailbox mailbox = {.capacity = mailbox::as_configured};
  /// For entities without a strategy of their own. An entity that reaches its limit stops, and its
  /// next message starts it again.
  std::optional<one_for_one_strategy> supervision = {};
  /// With `blocking`, the entities run on threads of their type, where handlers may block. A
  /// handler that blocks delays only the entities on its thread.
  casty::dispatcher dispatcher = dispatcher::as_configured;
  /// The most threads for a blocking type on this node, up to 1,024. 0: as configured, or 16.
  std::uint32_t threads = 0;
  /// The journal of the entities. A node runs entities only after it has checked that the other
  /// members use the same database. Pinned shards are not checked. With replicas, it is the journal
  /// that keeps this node's copies: a SQLite file, or by default memory.
  std::optional<casty::journal> journal = {};
  /// Keeps the events of each shard on several nodes, so that they survive the loss of one.
  replication_options replication = {};
  /// The `entity_id` of each entity is this text, which may be empty, followed by its id. An entity
  /// with another name cannot start. `sharded_ref::ids` needs the prefix, and so does an import
  /// into other shards. In a journal without replicas, no prefix may begin with that of another
  /// type.
  std::optional<std::string> name_prefix = {};
  /// For event-sourced descendants of entities, with `name_prefix`. Their `entity_id` begins with
  /// that of their entity and this text, as in "bank/alice#audit". No id may contain it.
  std::string descendant_separator = {};
  /// Accepts that the type begins without data, although its journal has data of it in the other
  /// form (with replicas, or without), or data of a type that this node does not spawn.
  bool starts_empty = false;

  // The remaining options are in docs/reference/overload.md. While one has its default,
  // `[actors.TYPE.sharding]` may set it.

  /// Entities skip asks whose callers have timed out. For a while after that, they also skip asks
  /// that have used half of their timeout. These fail with timeout. Tells are never skipped. The
  /// default is true.
  std::optional<bool> skips_late = {};
  /// New asks fail at once with `errc::overloaded` while their entity is this far behind, or its
  /// worker or their node is overloaded. `exactly_once` obeys the mailbox's capacity. The default
  /// is 2 s. 0: asks wait.
  std::optional<duration> wait_max = {};
  /// The most entities on this node that begin their due reminders at the same time. After 5 s, an
  /// entity does not count any more. 0: 64 for each shard.
  std::uint32_t waking_max = 0;
  /// The most entities in memory on this node. For another one, an entity that has been idle for
  /// long passivates. Not with `remember_in`. 0: no limit. The default is 100,000 for a type with
  /// the option `journal`, and otherwise no limit.
  std::optional<std::uint32_t> running_max = {};
  /// The most reminders of one entity, up to 10,000. 0: 1,000.
  std::uint32_t reminders_max = 0;
  /// The most messages in the outbox of one entity, up to 1,000,000. 0: 10,000.
  std::uint32_t deliveries_max = 0;
  /// The most bytes of the reminders and the outbox of one entity, up to 1 GiB. 0: 16 MiB.
  std::uint32_t stored_bytes_max = 0;

  /// An entity remembers the keys of `once_for` for at least this time. 0: as configured, or 24 h.
  duration keep_keys_for = {};
  /// The most keys that one entity remembers, up to 1,000,000; they also have at most 64 MiB. A
  /// further key is refused. 0: as configured, or 100,000.
  std::uint32_t keys_max = 0;
};

/// The entities of a type, as `behaviors::sharded` describes them.
template <class Protocol>
struct sharded_behavior {
  std::function<behavior<Protocol>(const std::string& id, const sharded_ref<Protocol>& entities)>
      make_entity;
  sharding_options options;
};
/// An actor that runs once in the whole cluster, as `behaviors::singleton` describes it.
template <class Protocol>
struct singleton_behavior {
  std::function<behavior<Protocol>()> make_actor;
  std::string role;
  spawn_options options = {};
  std::optional<casty::journal> journal = {};
  replication_options replication = {};
  /// The beginning of the actor's `entity_id`, by which an import finds it among other entities.
  std::optional<std::string> name_prefix = {};
  bool starts_empty = false;  ///< see `sharding_options`
};

// diagnostic
/// Diagnostic for a factory of entities that does not take an id, or does not return a behavior.
template <class Factory>
struct factory_must_take_an_id_and_give_a_behavior : detail::diagnostic {
  static_assert(detail::is_free_of<factory_must_take_an_id_and_give_a_behavior>,
                "casty::behaviors::sharded: the factory has the wrong signature; pass a function "
                "that is not mutable, takes const std::string& id, and returns a casty::behavior");
};

namespace detail {

template <class Type>
struct protocol_of_entity;
template <class Protocol>
struct protocol_of_entity<behavior<Protocol>> {
  using type = Protocol;
};
template <class Factory, class... Arguments>
using protocol_made_by =
    typename protocol_of_entity<std::invoke_result_t<const Factory&, Arguments...>>::type;
// Stands for the `sharded_ref` while its protocol is deduced.
struct any_sharded_ref {
  template <class Protocol>
  operator const sharded_ref<Protocol>&() const;
};
template <class Factory, class... Arguments>
concept makes_behavior = requires { typename protocol_made_by<Factory, Arguments...>; };

}  // namespace detail

namespace behaviors {

/// Describes the entities of a type. `factory` returns the behavior of the entity with an id. With
/// its second argument, the entity reaches the others, and can pass on its own `entities[id]`:
///
///     (const std::string& id [, const sharded_ref<Protocol>& entities]) -> behavior<Protocol>
///
/// It is called on several threads, also for entities that restart. An entity that fails restarts
/// after 0.1 s, and then after longer times up to 30 s, unless it has a strategy of its own. An ask
/// ends that pause. If its start fails four times, its asks fail with `errc::start_failed`.
template <class Factory>
[[nodiscard]] auto sharded(Factory factory, sharding_options options = {}) {
  if constexpr (detail::makes_behavior<Factory, const std::string&>) {
    using protocol = detail::protocol_made_by<Factory, const std::string&>;
    return sharded_behavior<protocol>{
        [factory = std::move(factory)](const std::string& id, const sharded_ref<protocol>&) {
          return factory(id);
        },
        std::move(options)};
  } else if constexpr (detail::makes_behavior<Factory, const std::string&,
                                              detail::any_sharded_ref>) {
    using protocol = detail::protocol_made_by<Factory, const std::string&, detail::any_sharded_ref>;
    return sharded_behavior<protocol>{std::move(factory), std::move(options)};
  } else {
    factory_must_take_an_id_and_give_a_behavior<Factory>::see();
  }
}

/// Describes an actor that runs once in the cluster. It starts at once, and starts again on another
/// member when its own one leaves or is removed.
///
/// @param role     Only members with this role run it. Empty: all.
/// @param options  `[actors.NAME]` in the configuration provides missing ones.
template <class Factory>
  requires detail::makes_behavior<Factory>
[[nodiscard]] auto singleton(Factory factory, std::string role = {}, spawn_options options = {}) {
  return singleton_behavior<detail::protocol_made_by<Factory>>{std::move(factory), std::move(role),
                                                               options};
}
/// Describes an event-sourced singleton whose events are kept on several nodes.
///
/// @param journal  Of the actor. It keeps this node's copy: see `sharding_options::journal`.
template <class Factory>
  requires detail::makes_behavior<Factory>
[[nodiscard]] auto singleton(Factory factory, casty::journal journal,
                             const replication_options& replication, std::string role = {},
                             spawn_options options = {}) {
  return singleton_behavior<detail::protocol_made_by<Factory>>{
      std::move(factory), std::move(role), options, std::move(journal), replication};
}

}  // namespace behaviors

template <class Protocol>
sharded_ref<Protocol> clustered_actor_system::spawn(sharded_behavior<Protocol> entities,
                                                    std::string_view name) {
  if constexpr (detail::is_sendable<Protocol>) {
    const detail::entity_factory factory(
        [make = std::move(entities.make_entity)](const std::string& id,
                                                 const detail::shard_actors& shards) {
          return make(id, sharded_ref<Protocol>(shards));
        });
    return sharded_ref<Protocol>(detail::open_shards(
        *this, name, detail::shard_protocol_of<Protocol>(), factory, entities.options));
  } else {
    decltype(explain(detail::unsendable_message_of<Protocol>{}))::see();
  }
}

template <class Protocol>
actor_ref<Protocol> clustered_actor_system::spawn(singleton_behavior<Protocol> single,
                                                  std::string_view name) {
  if constexpr (detail::is_sendable<Protocol>) {
    if (single.options.on.number() != 0) {
      throw error(errc::bad_argument,
                  "a singleton cannot run on a local_worker; let it send to an actor there");
    }
    const detail::entity_factory factory(
        [make = std::move(single.make_actor)](const std::string&, const detail::shard_actors&) {
          return make();
        });
    const detail::actor_handle shard =
        detail::open_singleton(*this, name, detail::shard_protocol_of<Protocol>(), factory,
                               {.role = single.role,
                                .mailbox = single.options.mailbox,
                                .dispatcher = single.options.dispatcher,
                                .journal = single.journal,
                                .replication = single.replication,
                                .name_prefix = single.name_prefix,
                                .starts_empty = single.starts_empty});
    register_protocol(detail::protocol_tag<Protocol>{});
    return detail::ref_access::make<Protocol>(
        detail::spawn_forwarder(*this, name,
                                detail::forwarder_to(entity_ref<Protocol>(shard, std::string(name)),
                                                     messages_of<Protocol>{})));
  } else {
    decltype(explain(detail::unsendable_message_of<Protocol>{}))::see();
  }
}

}  // namespace casty
