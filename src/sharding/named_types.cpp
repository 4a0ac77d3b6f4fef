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
#include "sharding/repeated_request.hpp"

namespace casty::sharding {

/// The lookup of a client owns it. The lock of `node_hosting::opening` protects it.
struct opening_type {
  struct waiter {
    /// Gets null if the type is open.
    std::function<void(const error* failure)> next;
    std::function<bool()> is_late;
  };

  std::vector<waiter> waiting;
};

}  // namespace casty::sharding

namespace casty::detail {

namespace {

using sharding::opening_type;

// A later request may have begun another opening already.
void forget_opening(auto& types, const std::string& name, const opening_type& opening) {
  if (const auto found = types.find(name);
      found != types.end() && found->second.lock().get() == &opening) {
    types.erase(found);
  }
}

// The entry stays until the last waiter has continued, so later requests join them.
void end_opening(cluster::node_hosting& hosting, const std::string& name, opening_type& opening,
                 const error* failure) {
  const auto take_waiting = [&](auto& types) {
    if (opening.waiting.empty()) {
      forget_opening(types, name, opening);
    }
    return std::exchange(opening.waiting, {});
  };
  for (auto batch = hosting.opening.change(take_waiting); !batch.empty();
       batch = hosting.opening.change(take_waiting)) {
    for (const opening_type::waiter& each : batch) {
      each.next(failure);
    }
  }
}

// Each request waits until its own deadline. Returns false if none is left.
bool fail_late_waiters(cluster::node_hosting& hosting, const std::string& name,
                       opening_type& opening, const error& failure) {
  std::vector<opening_type::waiter> late;
  const bool has_waiters = hosting.opening.change([&](auto& types) {
    for (opening_type::waiter& each : std::exchange(opening.waiting, {})) {
      (each.is_late() ? late : opening.waiting).push_back(std::move(each));
    }
    if (opening.waiting.empty()) {
      forget_opening(types, name, opening);
    }
    return !opening.waiting.empty();
  });
  for (const opening_type::waiter& each : late) {
    each.next(&failure);
  }
  return has_waiters;
}

void when_open(system_services* system, const named_type& type, opening_type::waiter waiter) {
  clustered_actor_system& node = node_behind(system);
  const cluster::node_services& services = cluster_services_of(node);
  const std::string name(type.name);
  if (services.client == nullptr) {
    const error failure =
        services.shards.find(name) == nullptr
            ? error(errc::unavailable, "this node has not hosted '" + name + "'")
            : error(errc::schema_mismatch, "this node uses '" + name + "' for another protocol");
    waiter.next(&failure);
    return;
  }
  const std::shared_ptr<opening_type> begun = services.hosting.opening.change([&](auto& types) {
    const std::shared_ptr<opening_type> known = types[name].lock();
    const std::shared_ptr<opening_type> used = known ? known : std::make_shared<opening_type>();
    used->waiting.push_back(std::move(waiter));
    types[name] = used;
    return known ? nullptr : used;
  });
  if (begun != nullptr) {
    const auto end = [&hosting = services.hosting, name, begun](const error* failure) {
      end_opening(hosting, name, *begun, failure);
    };
    open_client_type(
        client_of(node),
        {name, type.protocol(), nullptr,
         [end](const shard_actors& /*shards*/, const actor_handle& /*none*/) { end(nullptr); },
         [end](const error& failure) { end(&failure); }},
        [&hosting = services.hosting, name, begun](const error& failure) {
          return fail_late_waiters(hosting, name, *begun, failure);
        });
  }
}

}  // namespace

clustered_actor_system& node_behind(system_services* system) {
  return node_of(*std::launder(reinterpret_cast<actor_system*>(system->facade)));
}

void start_named_request(system_services* system, const named_type& type,
                         std::unique_ptr<repeated_request> request) {
  const std::uint64_t sender = local_sender();
  const auto held = std::make_shared<std::unique_ptr<repeated_request>>(std::move(request));
  const auto is_late = [system, held, begun_at = system->now()] {
    (void)(*held)->extend_deadline();
    (*held)->waited = system->now() - begun_at;
    return (*held)->waited >= (*held)->deadline;
  };
  const auto start = [system, name = std::string(type.name), held, is_late,
                      sender](const error* failure) {
    if (failure != nullptr) {
      const reason_scope explained(detail_of(*failure));
      (*held)->fail(failure->code(), {.is_unapplied = true});
      return;
    }
    if (is_late()) {
      (*held)->fail(errc::timeout, {.is_unapplied = true});
      return;
    }
    const actor_handle shard =
        sharding::find_shard_actor(shards_of(system), name, (*held)->entity());
    if (shard.actor != nullptr) {  // otherwise the client terminates
      start_request(shard, std::move(*held), sender);
    }
  };
  when_open(system, type, {start, is_late});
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
  const auto time_left = [system, deadline, begun_at = system->now()] {
    return deadline - (system->now() - begun_at);
  };
  const auto start = [=, name = std::string(type.name)](const error* failure) {
    const duration left = time_left();
    try {
      if (failure == nullptr && left > duration()) {
        cluster::start_erasure(system, {name, id, left, ended});
      } else {
        reply.fail(failure != nullptr ? *failure : error(errc::timeout, "nothing was erased"));
      }
    } catch (const error& terminated) {
      reply.fail(terminated);
    }
  };
  when_open(system, type, {start, [time_left] { return time_left() <= duration(); }});
  return erased;
}

}  // namespace casty::detail
