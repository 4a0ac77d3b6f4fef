/// @file
/// The shard actors of one type of entities on this node, and the encoding of refs to entities.
///
/// Includes cereal.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "casty/cluster/system.hpp"
#include "casty/sharding/detail/shard_actor.hpp"
#include "casty/sharding/entity_ref.hpp"

namespace casty {

struct sharding_options;

namespace detail {

/// Returns the behavior of an entity, which has the protocol of its type.
using entity_factory =
    shared_function<behavior_base(const std::string& id, const shard_actors& shards)>;

/// Spawns the shard actors of a type on this node, and connects them with the cluster.
///
/// @throws  `casty::error` with bad_name or bad_argument.
[[nodiscard]] shard_actors open_shards(clustered_actor_system& node, std::string_view name,
                                       const shard_protocol& protocol,
                                       const entity_factory& make_entity,
                                       const sharding_options& options);
/// The same for a singleton. Returns its only shard actor.
[[nodiscard]] actor_handle open_singleton(clustered_actor_system& node, std::string_view name,
                                          const shard_protocol& protocol,
                                          const entity_factory& make_entity,
                                          const sharding_options& options);
/// Spawns the actor behind the ref of the singleton with this name.
[[nodiscard]] actor_handle spawn_forwarder(clustered_actor_system& node, std::string_view name,
                                           behavior_base&& forwarder);

/// Writes the name of the entity's type, and its id.
void write_entity(wire::output_archive& to, const actor_handle& shard, const std::string& id);
/// Reads what `write_entity` has written. Returns the shard actor of the entity.
///
/// @throws  `casty::error` with unavailable if this node does not use the type.
[[nodiscard]] actor_handle read_entity(wire::input_archive& from, const void* protocol,
                                       std::string& id);

// Lets messages contain entity refs.
struct entity_access {
  // An entity whose shard does not follow from its id. Such a ref cannot be sent.
  template <class Protocol>
  [[nodiscard]] static entity_ref<Protocol> in_shard(const actor_handle& shard, std::string id) {
    return entity_ref<Protocol>(shard, std::move(id));
  }
  template <class Protocol>
  [[nodiscard]] static const actor_handle& shard_of(const entity_ref<Protocol>& entity) noexcept {
    return entity.shard_;
  }
  template <class Protocol>
  static void write(wire::output_archive& to, const entity_ref<Protocol>& entity) {
    detail::write_entity(to, entity.shard_, entity.id_);
  }
  template <class Protocol>
  [[nodiscard]] static entity_ref<Protocol> read(wire::input_archive& from) {
    std::string id;
    const actor_handle shard = detail::read_entity(from, detail::identity_of<Protocol>(), id);
    return entity_ref<Protocol>(
        shard, std::move(id),
        detail::is_hosted_shard(wire::detail::checked(from.refs()).system(), shard));
  }
};

template <class Protocol, class... Messages>
[[nodiscard]] behavior<Protocol> forwarder_to(const entity_ref<Protocol>& entity,
                                              meta::type_list<Messages...> /*protocol*/) {
  return behaviors::receive<Protocol>([entity](Messages&& message) {
    auto tell = [&] { entity.tell(std::move(message)); };
    detail::forward_to_shard(__builtin_addressof(message), entity_access::shard_of(entity), &tell,
                             [](void* erased) { (*static_cast<decltype(tell)*>(erased))(); });
    return behaviors::same;
  }...);
}

}  // namespace detail

namespace wire {

namespace detail {

template <class Protocol>
struct shape<entity_ref<Protocol>> {
  static constexpr std::string_view keyword = "entity";
  using protocol = Protocol;
  using parts = meta::type_list<>;

  static void append_identity(byte_buffer& to, const entity_ref<Protocol>& entity) {
    output_archive archive;
    archive.begin(to);
    casty::detail::entity_access::write(archive, entity);
  }
};
template <class Protocol>
inline constexpr bool is_address<entity_ref<Protocol>> = true;

template <class Protocol>
struct maker<entity_ref<Protocol>> {
  static entity_ref<Protocol> make(input_archive& from) {
    return casty::detail::entity_access::read<Protocol>(from);
  }
};

}  // namespace detail

template <class Protocol>
void save(output_archive& archive, const entity_ref<Protocol>& entity) {
  casty::detail::entity_access::write(archive, entity);
}

}  // namespace wire

}  // namespace casty
