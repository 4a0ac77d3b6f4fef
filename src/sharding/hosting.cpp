#include "casty/sharding/hosting.hpp"

#include <chrono>
#include <utility>

#include "casty/config/settings.hpp"
#include "cluster/services/node_services.hpp"
#include "persistence/admission.hpp"
#include "persistence/entities/entity_kinds.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/system/own_actors.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/wake/call_parcel.hpp"

namespace casty::detail {

namespace {

constexpr std::uint32_t hosted_replicas = 2;
constexpr double hosted_wait_seconds = 2;
constexpr std::uint32_t hosted_waking_max = 64;
constexpr std::uint32_t hosted_running_max = 100'000;

sharding_options hosted_options(clustered_actor_system& node, const std::string& type,
                                const entity_options& code) {
  const configuration* const config = services_of(node)->config.get();
  const actor_settings configured =
      config == nullptr ? actor_settings() : settings_for(*config, type);
  const sharding_settings& file = configured.sharding;
  const journal store = code.journal ? *code.journal : node.storage();
  replication_options replication = code.replication;
  if (!replication.replicas && !configured.replication.replicas &&
      journal_access::streams_of(store) != nullptr) {
    replication.replicas = hosted_replicas;
  }
  const std::chrono::duration<double> wait_max(file.wait_max_seconds.value_or(hosted_wait_seconds));
  return {.num_shards =
              code.num_shards.value_or(file.num_shards.value_or(sharding_options().num_shards)),
          .role = code.role,
          .passivate_after = code.passivate_after,
          .mailbox = code.mailbox,
          .journal = store,
          .replication = replication,
          .name_prefix = code.name_prefix.value_or(type + '/'),
          .starts_empty = code.starts_empty,
          .skips_late = code.skips_late.value_or(file.skips_late.value_or(true)),
          .wait_max = code.wait_max.value_or(wait_max),
          .waking_max = code.waking_max.value_or(file.waking_max.value_or(hosted_waking_max)),
          .running_max = code.running_max.value_or(file.running_max.value_or(hosted_running_max)),
          .reminders_max = code.reminders_max,
          .deliveries_max = code.deliveries_max,
          .stored_bytes_max = code.stored_bytes_max,
          .keep_keys_for = code.keep_keys_for,
          .keys_max = code.keys_max,
          .hosted = {.is_hosted = true, .has_default_prefix = !code.name_prefix}};
}

}  // namespace

shard_actors host_entities(clustered_actor_system& node, std::string_view name,
                           const shard_protocol& protocol,
                           const std::shared_ptr<const entity_code>& code,
                           const entity_options& options) {
  const cluster::node_services& services = cluster_services_of(node);
  services.require_member("host");
  const std::string type(name);
  sharding_options chosen = hosted_options(node, type, options);
  if (services.hosting.adapt_options) {
    services.hosting.adapt_options(chosen);
  }
  // NOLINTBEGIN(bugprone-unchecked-optional-access): `hosted_options` sets both
  const auto kind = std::make_shared<entity_kind>(
      make_kind({code, *chosen.journal, type, *chosen.name_prefix, options.snapshots,
                 options.commands_per_write, services.hosting.version}));
  // NOLINTEND(bugprone-unchecked-optional-access)
  const auto send = [&directory = services.shards, type](const std::string& id,
                                                         open_call&& outcome) {
    if (const actor_handle shard = sharding::find_shard_actor(directory, type, id);
        shard.actor != nullptr) {
      sharding::send_call(shard, id, std::move(outcome));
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
    shards = open_shards(node, name, protocol, factory, chosen);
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
