#include "casty/sharding/hosting.hpp"

#include <memory>
#include <utility>

#include "cluster/services/node_services.hpp"
#include "persistence/entities/entity_kinds.hpp"
#include "persistence/entities/rebuilt_snapshot.hpp"
#include "persistence/entities/stored_names.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/system/own_actors.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/storage/blocking_calls.hpp"
#include "sharding/type_settings.hpp"
#include "sharding/wake/task_parcel.hpp"
#include "sharding/walk/snapshot_walk.hpp"

namespace casty::detail {

namespace {

struct names_request {
  casty::reply_to<journal_status> reply_to;
};

task<behavior<names_request>> check_names_once(cell* self, std::shared_ptr<const entity_kind> kind,
                                               names_request request) {
  auto checking = kind->names->check_in_journal(self, kind.get(), kind->journal);
  journal_status status = co_await checking;
  request.reply_to.tell(std::move(status));
  co_return behaviors::stopped;
}

// If a shared journal cannot be checked now, the first entities do that before they recover.
void check_stored_names(system_services& system, const std::shared_ptr<const entity_kind>& kind) {
  kind->names->check_in_file(*kind);
  if (!kind->names->is_checked() && sharding::may_block_start(system)) {
    const auto check = [kind](actor_context<names_request>& ctx, names_request request) {
      return check_names_once(ref_access::get(ctx.self()).actor, kind, std::move(request));
    };
    const auto checker = ref_access::make<names_request>(
        spawn_own(&system, behaviors::receive<names_request>(check)));
    (void)sharding::blocking_call<journal_status>(system, [&](reply_to<journal_status> done) {
      checker.tell(names_request{std::move(done)});
    });
  }
  kind->names->require_same_names();
}

void announce_replays(const logger& log, const entity_kind& kind) {
  if (kind.names->has_new_cache()) {
    log.info(kind.provisional_cache
                 ? "the snapshots of a type are outdated in this deployment; its entities start "
                   "from them until the walk has replaced them"
                 : "the snapshots of a type are outdated in this deployment, so requests may wait "
                   "for replays; see replays_in_background",
             {{"type", kind.meter->type}});
  }
}

}  // namespace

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
                 options.commands_per_write, versions, std::string(node.name())}));
  // NOLINTEND(bugprone-unchecked-optional-access)
  if (kind->cache) {
    kind->rebuilt = std::make_shared<rebuilt_snapshot>();
    if (chosen.replays_in_background) {
      kind->provisional_cache = provisional_label(*kind->cache);
    }
  }
  check_stored_names(*services_of(node), kind);
  announce_replays(node.log(), *kind);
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
  if (kind->cache) {
    sharding::start_walk(shards, kind, chosen.walk_share);
  }
  const std::shared_ptr<const observe::known_names> names(code, &code->names);
  services.hosting.names.change([&](auto& types) { types[type] = names; });
  services.hosting.kinds.change([&](auto& types) { types[type] = kind; });
  enlist(services_of(node)->measures.hosted_types, kind->meter);
  if (services.hosting.await_type) {
    services.hosting.await_type(type);
  }
  return shards;
}

}  // namespace casty::detail
