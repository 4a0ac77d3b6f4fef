#include "casty/sharding/hosting.hpp"

#include <utility>

#include "cluster/services/node_services.hpp"
#include "persistence/entities/entity_kinds.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/system/own_actors.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/type_settings.hpp"
#include "sharding/wake/task_parcel.hpp"

namespace casty::detail {

shard_actors host_entities(clustered_actor_system& node, std::string_view name,
                           const shard_protocol& protocol,
                           const std::shared_ptr<const entity_code>& code,
                           const entity_options& options) {
  const cluster::node_services& services = cluster_services_of(node);
  services.require_member("host");
  const std::string type(name);
  const sharding::type_settings chosen = sharding::resolve(node, type, options);
  const handler_versions versions{
      .replay = chosen.replay_version, .program = services.hosting.version, .is_hosted = true};
  // NOLINTBEGIN(bugprone-unchecked-optional-access): `resolve` sets both
  const auto kind = std::make_shared<entity_kind>(
      make_kind({code, *chosen.journal, type, *chosen.name_prefix, options.snapshots,
                 options.commands_per_write, versions}));
  // NOLINTEND(bugprone-unchecked-optional-access)
  kind->lacks_replay_version = kind->cache && !chosen.replay_version;
  const auto send = [&directory = services.shards, type](const std::string& id,
                                                         open_task&& outcome) {
    if (const actor_handle shard = sharding::find_shard_actor(directory, type, id);
        shard.actor != nullptr) {
      sharding::send_task(shard, id, std::move(outcome));
    }
  };
  shard_actors shards;
  try {
    spawn_runners(*kind, send, [&node](behavior_base&& runner) {
      return spawn_own(services_of(node), std::move(runner));
    });
    const entity_factory factory([kind](const std::string& id, const shard_actors& /*shards*/) {
      return entity_of_kind(kind, id);
    });
    shards = open_shards(node, protocol, factory, chosen);
  } catch (...) {
    for (const actor_handle& each : kind->runners) {
      request_stop(each);
    }
    throw;
  }
  services.hosting.names.change([&](auto& types) { types[type] = {code, &code->names}; });
  enlist(services_of(node)->measures.hosted_types, kind->meter);
  if (services.hosting.await_type) {
    services.hosting.await_type(type);
  }
  return shards;
}

}  // namespace casty::detail
