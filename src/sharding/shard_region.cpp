#include "casty/sharding/detail/shard_region.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/core/error.hpp"
#include "casty/sharding/client_types.hpp"
#include "casty/sharding/sharded.hpp"
#include "cluster/services/node_shards.hpp"
#include "cluster/state/shard_table.hpp"
#include "core/reject_if.hpp"
#include "net/transport/host_and_port.hpp"
#include "runtime/messaging/bounded_mailbox.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"
#include "runtime/system/own_actors.hpp"
#include "sharding/client_shards.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/shard_runner.hpp"
#include "sharding/type_settings.hpp"

namespace casty::detail {

namespace {

using cluster::shards_of_a_type_max;
using sharding::event_for;
using sharding::shard;
using sharding::shard_type;

constexpr std::size_t entity_id_bytes_max = 1024;

// The object behind each `shard_actors`.
struct actors_and_storage : std::vector<actor_handle> {
  std::weak_ptr<sharding::type_storage> storage;
};

// Passes the decisions of the cluster to the shard actors.
class shard_region final : public shard_observer {
 public:
  shard_region(const shard_type_options& options, const shard_type& type)
      : shards_(type.shards),
        protocol_(type.protocol.key),
        storage_(type.storage),
        places_(options) {
    for (std::uint32_t number = 0; number < shards_->size(); ++number) {
      places_.describe((*shards_)[number], number, "");
    }
  }

  [[nodiscard]] sharding::entity_places& places() noexcept { return places_; }
  [[nodiscard]] std::shared_ptr<sharding::type_storage> storage() const { return storage_.lock(); }

  [[nodiscard]] const actor_handle& shard_of(std::string_view id) const {
    return (*shards_)[shard_number(id, static_cast<std::uint32_t>(shards_->size()))];
  }

  [[nodiscard]] const void* protocol() const noexcept override { return protocol_; }
  void self_changed(std::uint64_t self) override {
    places_.clear_owners();
    tell_all(event_for(&shard::self_changed, self));
    if (const auto current = storage(); current != nullptr && self != 0) {
      current->shards().member_joined();
    }
  }
  void lease_changed(bool is_valid) override {
    tell_all(event_for(&shard::lease_changed, is_valid));
  }
  void owner_changed(std::uint32_t number, const shard_owner& owner) override {
    places_.set_owner(number, owner.address);
    sharding::tell(shards_->at(number), event_for(&shard::owner_changed, owner));
  }
  void members_changed(const member_list& members) override {
    tell_all(event_for(&shard::members_changed, members));
  }
  void member_removed(std::uint64_t member) override {
    tell_all(event_for(&shard::member_removed, member));
  }
  void move_requested(std::uint32_t number, std::uint64_t epoch, std::uint64_t to) override {
    sharding::tell(shards_->at(number), event_for(&shard::move_requested, epoch, to));
  }
  void release_refused(std::uint32_t number, std::uint64_t epoch) override {
    sharding::tell(shards_->at(number), event_for(&shard::release_refused, epoch));
  }
  void obstacle_changed(const std::string& obstacle) override { places_.set_obstacle(obstacle); }
  void node_terminates() override {
    tell_all(sharding::runner_event([](auto& runner) { runner.order().stop_waiting(); }));
  }
  void finish(const std::shared_ptr<shard_pass>& pass, bool has_successor) override {
    tell_all(sharding::runner_event(
        [pass, has_successor](auto& runner) { runner.finishing().begin(pass, has_successor); }));
  }
  // `client_host::leave` makes the hold.
  void flush(const std::shared_ptr<void>& hold) override {
    tell_all(event_for(&shard::flush, std::static_pointer_cast<std::atomic<bool>>(hold)));
  }

  [[nodiscard]] const shard_actors& shards() const noexcept { return shards_; }
  /// Of a singleton that a client has opened.
  [[nodiscard]] actor_handle& forwarder() noexcept { return forwarder_; }

 private:
  void tell_all(const shard_event& event) const {
    for (const actor_handle& each : *shards_) {
      sharding::tell(each, event);
    }
  }

  shard_actors shards_;
  const void* protocol_;
  std::weak_ptr<sharding::type_storage> storage_;  // its journal closes with the actors
  sharding::entity_places places_;
  actor_handle forwarder_;
};

void check_shard_type(const shard_type_options& type) {
  if (type.name.empty()) {
    throw error(errc::bad_name, "entities need the name of a type, which is the same on all nodes");
  }
  check_name(type.name);
  reject_if(type.num_shards == 0 || type.num_shards > shards_of_a_type_max,
            "num_shards of '" + type.name + "' is " + std::to_string(type.num_shards) +
                "; allowed are 1 to " + std::to_string(shards_of_a_type_max));
  reject_if(
      !type.pinned_to.empty() && (type.strategy || !type.role.empty()),
      "pinned_to of '" + type.name + "' already places all shards; remove its role and strategy");
  for (const std::string& address : type.pinned_to) {
    (void)net::parts_of(address);
  }
}

// Narrows a ref from `shard_messages` to `shard_traffic`, which lacks `shard_event`.
actor_handle seen_by_other_nodes(actor_handle shard_actor, const shard_protocol& protocol) {
  constexpr unsigned event_at = meta::index_of<messages_of<common_shard_messages>, shard_event>;
  std::vector<std::uint16_t> positions;
  positions.reserve(protocol.traffic->count);
  for (unsigned at = 0; at < protocol.traffic->count; ++at) {
    positions.push_back(static_cast<std::uint16_t>(at < event_at ? at : at + 1));
  }
  shard_actor.table = intern_table(shard_actor.table, positions.data(), protocol.traffic->count);
  return shard_actor;
}

replication::shard_hooks hooks_for(const shard_actors& shards) {
  return {.became_ready =
              [shards](std::uint32_t number) {
                sharding::tell((*shards)[number], event_for(&shard::resume));
              },
          .hand_off =
              [shards](std::uint32_t number, std::uint64_t epoch, std::uint64_t to) {
                sharding::tell((*shards)[number], event_for(&shard::move_requested, epoch, to));
              }};
}

}  // namespace

shard_actors open_shards(clustered_actor_system& node, const shard_protocol& protocol,
                         const entity_factory& make_entity,
                         const sharding::type_settings& settings) {
  shard_type_options options = settings.placement;
  options.protocol = protocol.name;
  check_shard_type(options);
  shard_type type{.protocol = protocol,
                  .make_entity = make_entity,
                  .passivate_after = settings.passivate_after,
                  .remember_in = settings.remember_in,
                  .is_singleton = settings.form == sharding::type_form::singleton};
  type.may_stop_itself = type.is_singleton || settings.form == sharding::type_form::sharded;
  type.name = options.name;
  type.meter = std::make_shared<entity_meter>();
  type.meter->type = options.name;
  type.meter->is_singleton = type.is_singleton;
  type.meter->shard_of = [count = options.num_shards](std::string_view id) {
    return shard_number(id, count);
  };
  type.may_move = options.pinned_to.empty();
  type.entities =
      std::make_shared<const sharding::spawn_rules>(services_of(node)->config, settings.spawn);
  type.storage = std::make_shared<sharding::type_storage>(node, options, settings, type.meter);
  type.directory = &shards_of(node);
  const auto shards = std::make_shared<actors_and_storage>();
  shards->storage = type.storage;
  type.shards = shards;  // no entity starts before it is complete
  type.pages = std::make_shared<sharding::list_pages>(options.num_shards);
  const auto shared = std::make_shared<const shard_type>(std::move(type));
  bool is_marked = false;
  try {
    for (std::uint32_t number = 0; number < options.num_shards; ++number) {
      shards->push_back(spawn_own(services_of(node), sharding::shard_behavior(shared, number),
                                  sharding::shard_actor_name(options.name, number),
                                  shared->entities->of_shard_actor()));
      publish_actor(services_of(node), seen_by_other_nodes(shards->back(), shared->protocol),
                    shared->protocol.traffic_key);
    }
    shared->storage->spawn(node, hooks_for(shards));
    // The mark comes first, because a ref may arrive in a message as soon as the type is open.
    if (settings.form == sharding::type_form::hosted) {
      cluster_services_of(node).shards.mark_hosted(options.name, true);
      is_marked = true;
    }
    shared->directory->open(options, std::make_shared<shard_region>(options, *shared));
  } catch (...) {
    if (is_marked) {
      cluster_services_of(node).shards.mark_hosted(options.name, false);
    }
    shared->storage->stop();
    for (const actor_handle& each : *shards) {
      request_stop(each);
    }
    throw;
  }
  enlist(services_of(node)->measures.entity_types, shared->meter);
  if (!shared->storage->layout().is_data) {
    services_of(node)->termination.youngest_host = number_of(shards->back().actor);
  }
  shared->storage->shards().connect();
  return shards;
}

// The type is in the path of the shard actor, "/user/accounts:70".
std::string type_of_shard(const actor_handle& shard_actor) {
  const actor_path path = any_ref(shard_actor).path();
  const std::string_view name = path.view().substr(path.view().rfind('/') + 1);
  return std::string(name.substr(0, name.rfind(':')));
}

shard_actors open_shards(clustered_actor_system& node, std::string_view name,
                         const shard_protocol& protocol, const entity_factory& make_entity,
                         const sharding_options& options) {
  cluster_services_of(node).require_member("the spawn of entities");
  return open_shards(node, protocol, make_entity, sharding::resolve(node, name, options));
}

actor_handle open_singleton(clustered_actor_system& node, std::string_view name,
                            const shard_protocol& protocol, const entity_factory& make_entity,
                            const sharding_options& options) {
  cluster_services_of(node).require_member("the spawn of a singleton");
  const shard_actors shards =
      open_shards(node, protocol, make_entity, sharding::resolve_singleton(node, name, options));
  return shards->front();
}

actor_handle spawn_forwarder(clustered_actor_system& node, std::string_view name,
                             behavior_base&& forwarder) {
  // Only an actor with a permit counter can be a relay. The limits come later on the way.
  const actor_handle made =
      spawn_own(services_of(node), std::move(forwarder), {},
                {.mailbox = {unbounded, limits_only_sends}, .home = own_home::beside_network});
  make_relay(made);
  static_cast<shard_region&>(*shards_of(node).find(name)).places().describe(made, 0, "singleton ");
  return made;
}

shard_actors open_client_shards(cluster_client& client, const std::string& name,
                                const shard_protocol& protocol,
                                const cluster::shard_definition& definition) {
  const auto open = std::static_pointer_cast<shard_region>(shards_of(client).find(name));
  if (definition.protocol != protocol.name ||
      (open != nullptr && open->protocol() != protocol.key)) {
    throw error(errc::schema_mismatch, "the members use '" + name + "' for " + definition.protocol +
                                           ", not for " + std::string(protocol.name));
  }
  if (open != nullptr && open->shards()->size() != definition.num_shards) {
    throw error(errc::schema_mismatch,
                "num_shards of '" + name + "' has changed; restart this client");
  }
  if (open != nullptr) {
    return open->shards();
  }
  return open_shards(client, protocol, {}, sharding::resolve_for_client(client, name, definition));
}

void open_client_type(cluster_client& client, client_type_request request) {
  open_client_type(client, std::move(request), {});
}

void open_client_type(cluster_client& client, client_type_request request,
                      std::function<bool(const error& failure)> goes_on) {
  const auto open = [&facade = client_of(client), request](const cluster::remote_type& found) {
    if (request.make_forwarder != nullptr && found.definition.num_shards != 1) {
      throw error(errc::schema_mismatch, "'" + request.name + "' is not a singleton; use sharded");
    }
    const shard_actors shards =
        open_client_shards(facade, request.name, request.protocol, found.definition);
    actor_handle& forwarder =
        static_cast<shard_region&>(*shards_of(facade).find(request.name)).forwarder();
    if (request.make_forwarder != nullptr && forwarder.actor == nullptr) {
      forwarder = spawn_forwarder(facade, request.name,
                                  request.make_forwarder(shards->front(), request.name));
    }
    request.on_open(shards, forwarder);
  };
  cluster_services_of(client).client->find(
      {request.name, open, std::move(request.on_failure), std::move(goes_on)});
}

void write_entity(wire::output_archive& to, const actor_handle& shard_actor,
                  const std::string& id) {
  to(type_of_shard(shard_actor), id);
}

actor_handle read_entity(wire::input_archive& from, const void* protocol, std::string& id) {
  std::string type;
  from(type, id);
  const std::shared_ptr<shard_observer> region =
      shards_of(wire::detail::checked(from.refs()).system()).find(type);
  if (region == nullptr || region->protocol() != protocol) {
    throw error(errc::unavailable, "a message refers to the entity '" + id + "' of '" + type +
                                       "', but this node does not use that type");
  }
  check_entity_id(id);
  return static_cast<const shard_region&>(*region).shard_of(id);
}

// Earlier requests of a client may still wait for the opening, and must not be overtaken.
actor_handle find_named_shard(system_services* system, const named_type& type,
                              std::string_view id) {
  const cluster::node_services& services = cluster_services_of(node_behind(system));
  const std::shared_ptr<shard_observer> region = services.shards.find(type.name);
  const auto is_opening = [&type](const auto& types) { return types.contains(type.name); };
  if (region == nullptr || region->protocol() != type.protocol_key ||
      (services.client != nullptr && services.hosting.opening.change(is_opening))) {
    return {};
  }
  return static_cast<const shard_region&>(*region).shard_of(id);
}

void check_entity_id(std::string_view id) {
  if (id.size() > entity_id_bytes_max) {
    throw error(errc::too_large, "the id of an entity has " + std::to_string(id.size()) +
                                     " bytes; the limit is " + std::to_string(entity_id_bytes_max));
  }
}

// Actors keep asking, also through futures: a hand-off may wait for their replies.
errc refusal_at_once(const system_services* asker) noexcept {
  if (asker->has_run_hooks.load(std::memory_order_relaxed) && !worker::is_worker_thread()) {
    return errc::system_terminated;
  }
  const std::uint64_t open = asker->first_inbox->open_requests.load(std::memory_order_relaxed);
  return open > asker->open_requests_max ? errc::mailbox_full : errc{};
}

void name_receiver(ask_state* ask, const actor_handle& shard) noexcept {
  (ask->of_thread ? ask->head.actor : ask->receiver) = shard.actor;
  (ask->of_thread ? ask->head.generation : ask->asked_generation) = shard.generation;
}

void check_deadline(duration deadline) {
  if (deadline <= duration()) {
    throw error(errc::bad_argument, "the deadline of exactly_once must be positive");
  }
}

void passivate_entity(const actor_handle& entity, const void* protocol) {
  clustered_actor_system& node = node_of(facade_of(entity.actor));
  const actor_handle parent = parent_of(entity.actor);
  const std::shared_ptr<shard_observer> region =
      parent.actor == nullptr ? nullptr : shards_of(node).find(type_of_shard(parent));
  if (region == nullptr || region->protocol() != protocol) {
    throw error(errc::bad_argument, "only an entity of behaviors::sharded can be passivated");
  }
  sharding::tell(parent, event_for(&shard::passivate, entity));
}

}  // namespace casty::detail

std::shared_ptr<casty::sharding::type_storage> casty::sharding::storage_behind(
    const detail::shard_actors& shards) {
  auto storage = static_cast<const detail::actors_and_storage&>(*shards).storage.lock();
  if (storage == nullptr) {
    throw error(errc::system_terminated, "the node of this sharded_ref has terminated");
  }
  storage->services().require_member("access to the journal of a type");
  return storage;
}

std::vector<std::string> casty::sharding::owners_of(detail::shard_directory& directory,
                                                    const std::string& type) {
  const auto region = std::static_pointer_cast<detail::shard_region>(directory.find(type));
  return region == nullptr ? std::vector<std::string>() : region->places().owners();
}

std::shared_ptr<casty::sharding::type_storage> casty::sharding::find_storage(
    detail::shard_directory& directory, const std::string& type) {
  const auto region = std::dynamic_pointer_cast<detail::shard_region>(directory.find(type));
  return region == nullptr ? nullptr : region->storage();
}

casty::detail::actor_handle casty::sharding::find_shard_actor(detail::shard_directory& directory,
                                                              const std::string& type,
                                                              std::string_view id) {
  const auto region = std::static_pointer_cast<detail::shard_region>(directory.find(type));
  return region == nullptr ? detail::actor_handle() : region->shard_of(id);
}
