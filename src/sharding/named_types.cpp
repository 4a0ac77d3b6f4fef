// Requests to a type that their system has not opened: see `entity_name`.
#include <functional>
#include <memory>
#include <new>
#include <string>
#include <utility>
#include <vector>

#include "casty/runtime/detail/explained_reply.hpp"
#include "casty/sharding/client_types.hpp"
#include "cluster/services/entity_erasure.hpp"
#include "cluster/services/node_services.hpp"
#include "core/error_detail.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/client_shards.hpp"
#include "sharding/entity_places.hpp"

namespace casty::sharding {

/// The lookup of a client owns it. The lock of `node_hosting::opening` protects it.
struct opening_type {
  /// Gets null if the type is open.
  using continuation = std::function<void(const error* failure)>;

  std::vector<continuation> waiting;
};

}  // namespace casty::sharding

namespace casty::detail {

namespace {

using sharding::opening_type;

// The entry stays until the last continuation has run, so later requests join them.
void end_opening(cluster::node_hosting& hosting, const std::string& name, opening_type& opening,
                 const error* failure) {
  const auto take_waiting = [&](auto& types) {
    if (opening.waiting.empty()) {
      types.erase(name);
    }
    return std::exchange(opening.waiting, {});
  };
  for (auto batch = hosting.opening.change(take_waiting); !batch.empty();
       batch = hosting.opening.change(take_waiting)) {
    for (const opening_type::continuation& each : batch) {
      each(failure);
    }
  }
}

void when_open(system_services* system, const named_type& type, opening_type::continuation next) {
  clustered_actor_system& node = node_behind(system);
  const cluster::node_services& services = cluster_services_of(node);
  const std::string name(type.name);
  if (services.client == nullptr) {
    const error failure =
        services.shards.find(name) == nullptr
            ? error(errc::unavailable, "this node has not hosted '" + name + "'")
            : error(errc::schema_mismatch, "this node uses '" + name + "' for another protocol");
    next(&failure);
    return;
  }
  const std::shared_ptr<opening_type> begun = services.hosting.opening.change([&](auto& types) {
    const std::shared_ptr<opening_type> known = types[name].lock();
    const std::shared_ptr<opening_type> used = known ? known : std::make_shared<opening_type>();
    used->waiting.push_back(std::move(next));
    types[name] = used;
    return known ? nullptr : used;
  });
  if (begun != nullptr) {
    const auto end = [&hosting = services.hosting, name, begun](const error* failure) {
      end_opening(hosting, name, *begun, failure);
    };
    open_client_type(client_of(node), {name, type.protocol(), nullptr,
                                       [end](const shard_actors& /*shards*/,
                                             const actor_handle& /*none*/) { end(nullptr); },
                                       [end](const error& failure) { end(&failure); }});
  }
}

}  // namespace

clustered_actor_system& node_behind(system_services* system) {
  return node_of(*std::launder(reinterpret_cast<actor_system*>(system->facade)));
}

void start_named_request(system_services* system, const named_type& type,
                         std::unique_ptr<repeated_request> request) {
  const auto held = std::make_shared<std::unique_ptr<repeated_request>>(std::move(request));
  when_open(system, type, [system, name = std::string(type.name), held](const error* failure) {
    if (failure != nullptr) {
      const reason_scope explained(detail_of(*failure));
      (*held)->fail(failure->code(), {.is_unapplied = true});
      return;
    }
    const actor_handle shard =
        sharding::find_shard_actor(shards_of(system), name, (*held)->entity());
    if (shard.actor != nullptr) {  // otherwise the client terminates
      start_request(shard, std::move(*held));
    }
  });
}

future<bool> erase_named(system_services* system, const named_type& type, const std::string& id,
                         duration deadline) {
  if (const actor_handle shard = find_named_shard(system, type, id); shard.actor != nullptr) {
    return erase_entity(shard, id, deadline);
  }
  check_deadline(deadline);
  const explained_reply<bool> reply(system, " erasure of an entity");
  future<bool> erased = reply.take_future();
  const auto ended = [reply](const journal_status& status, bool has_existed) {
    status.failed() ? reply.fail(error(status.failure, status.detail)) : reply.tell(has_existed);
  };
  when_open(system, type, [=, name = std::string(type.name)](const error* failure) {
    try {
      failure == nullptr ? cluster::start_erasure(system, {name, id, deadline, ended})
                         : reply.fail(*failure);
    } catch (const error& terminated) {
      reply.fail(terminated);
    }
  });
  return erased;
}

}  // namespace casty::detail
