/// @file
/// The functions with which a `cluster_client` opens entities and singletons.
///
/// Includes cereal.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "casty/cluster/client.hpp"
#include "casty/runtime/detail/explained_reply.hpp"
#include "casty/sharding/entity_type.hpp"
#include "casty/sharding/sharded.hpp"

namespace casty {
namespace detail {

struct client_type_request {
  std::string name;
  shard_protocol protocol;
  // Only for a singleton: returns the behavior behind its ref.
  behavior_base (*make_forwarder)(const actor_handle& shard, const std::string& name);
  std::function<void(const shard_actors& shards, const actor_handle& forwarder)> on_open;
  std::function<void(const error& failure)> on_failure;
};

/// Asks the cluster for the definition of a type, and spawns its shard actors, unless they run.
void open_client_type(cluster_client& client, client_type_request request);

}  // namespace detail

template <class Protocol>
future<sharded_ref<Protocol>> cluster_client::sharded(std::string_view type) {
  if constexpr (detail::is_sendable<Protocol>) {
    const detail::explained_reply<sharded_ref<Protocol>> reply(inside(), " opening of entities");
    auto opened = reply.take_future();
    detail::open_client_type(
        *this, {std::string(type), detail::shard_protocol_of<Protocol>(), nullptr,
                [reply, system = inside(), name = std::string(type)](
                    const detail::shard_actors& shards, const detail::actor_handle& /*none*/) {
                  sharded_ref<Protocol> entities(shards);
                  detail::share_hosted_flag(system, name, entities.is_hosted_);
                  reply.tell(std::move(entities));
                },
                [reply](const error& failure) { reply.fail(failure); }});
    return opened;
  } else {
    decltype(explain(detail::unsendable_message_of<Protocol>{}))::see();
  }
}

template <class Protocol>
future<actor_ref<Protocol>> cluster_client::singleton(std::string_view name) {
  if constexpr (detail::is_sendable<Protocol>) {
    const detail::explained_reply<actor_ref<Protocol>> reply(inside(), " opening of a singleton");
    auto opened = reply.take_future();
    detail::open_client_type(
        *this,
        {std::string(name), detail::shard_protocol_of<Protocol>(),
         [](const detail::actor_handle& shard, const std::string& id) -> detail::behavior_base {
           return detail::forwarder_to(detail::entity_access::in_shard<Protocol>(shard, id),
                                       messages_of<Protocol>{});
         },
         [reply](const detail::shard_actors& /*shards*/, const detail::actor_handle& forwarder) {
           reply.tell(detail::ref_access::make<Protocol>(forwarder));
         },
         [reply](const error& failure) { reply.fail(failure); }});
    return opened;
  } else {
    decltype(explain(detail::unsendable_message_of<Protocol>{}))::see();
  }
}

}  // namespace casty
