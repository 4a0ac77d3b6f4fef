// Opens the objects of distributed data on a node.
#include "casty/ddata/distributed.hpp"

#include <charconv>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "casty/runtime/detail/explained_reply.hpp"
#include "casty/sharding/sharded.hpp"
#include "core/reject_if.hpp"
#include "ddata/client/client.hpp"
#include "ddata/client/surveyor.hpp"
#include "ddata/format/messages.hpp"
#include "ddata/shard/data_metrics.hpp"
#include "ddata/shard/data_shard.hpp"
#include "ddata/shard/shard_layout.hpp"
#include "persistence/admission.hpp"
#include "persistence/streams/stream_store.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/client_shards.hpp"
#include "sharding/storage/rename_guard.hpp"
#include "sharding/type_settings.hpp"

namespace casty {

namespace {

using detail::journal_access;

constexpr const char* default_name = "data";
constexpr const char* journaled_name = "journaled-data";  // the default with a journal

bool is_in_memory(const distributed_options& options) noexcept {
  const streams::stream_source* const source =
      options.journal ? journal_access::streams_of(*options.journal) : nullptr;
  return !options.journal ||
         (source != nullptr && source->medium() == streams::store_medium::memory);
}

// The name is a part of the type's definition. So the cluster refuses a node with the other kind of
// journal, which would see other data and other locks. `is_data_protocol` recognizes the name.
detail::shard_protocol protocol_of_shards(bool is_replicated) noexcept {
  detail::shard_protocol protocol = detail::shard_protocol_of<ddata::data_protocol>();
  protocol.name =
      is_replicated ? "distributed data with replicas" : "distributed data in a shared journal";
  return protocol;
}

void start_client(actor_system& system, const ddata::client_settings& settings) {
  enlist(detail::services_of(system)->measures.sources, settings.port);
  enlist(detail::services_of(system)->measures.sources, settings.metrics);
  ddata::spawn_client(system, settings);
  ddata::spawn_surveyor(system, settings);
}

// Whether this node has kept a copy of the object in its storage. Then it need not ask its cluster.
bool has_stored_copy(const journal& storage, const std::string& name) {
  streams::stream_source* const file = journal_access::streams_of(storage);
  const streams::journal_contents contents =
      file == nullptr ? streams::journal_contents() : file->contents();
  const auto* const own = contents.find(name);
  return own != nullptr && (own->has_entities || own->has_peers);
}

// The journal of an object whose options name none. An object that the cluster keeps in memory
// cannot move to the storage while it runs, and must not silently stay there.
std::optional<journal> default_journal(clustered_actor_system& node,
                                       const cluster::node_services& services,
                                       const std::string& name) {
  const cluster::node_hosting& hosting = services.hosting;
  if (hosting.storage.empty() || hosting.storage == "memory") {
    return std::nullopt;
  }
  journal storage = node.storage();
  if (has_stored_copy(storage, name)) {
    return storage;
  }
  hosting.await_cluster(name);
  reject_if(services.shards.is_in_memory(name).value_or(false),
            "the running cluster keeps the distributed data '" + name +
                "' in memory, but this node would keep it in its storage; to stay in memory, pass "
                "{.name = \"" +
                name +
                "\", .journal = casty::in_memory_journal()}; to store the data, run casty cluster "
                "export --final, and import the archive into new files");
  return storage;
}

// `distributed()` and `distributed(journal)` are two objects, so a switch would begin empty.
void check_other_default(clustered_actor_system& node, const cluster::node_services& services,
                         const std::string& name, const journal& store) {
  const std::string other = name == default_name ? journaled_name : default_name;
  reject_if(services.data.find(other) == nullptr &&
                sharding::is_new_beside_data(*detail::services_of(node), store, name, other),
            "the distributed data '" + name + "' would begin empty beside the data of '" + other +
                "'; to continue with that data, pass {.name = \"" + other +
                "\"} and the same journal; for a new object, pass its name");
}

std::shared_ptr<ddata::client_port> open_object(clustered_actor_system& node,
                                                const cluster::node_services& services,
                                                const std::string& name,
                                                const distributed_options& options) {
  detail::system_services* const system = detail::services_of(node);
  const journal store = options.journal ? *options.journal : in_memory_journal();
  const bool is_replicated = journal_access::streams_of(store) != nullptr;
  const sharding::type_settings type = sharding::resolve_data(node, name,
                                                              {.num_shards = options.num_shards,
                                                               .role = options.role,
                                                               .journal = store,
                                                               .replication = options.replication});
  const std::uint32_t num_shards = type.placement.num_shards;
  replication_options replication = options.replication;
  if (type.replication) {
    replication.replicas = type.replication->rules.replicas;
    replication.min_acks = type.replication->rules.min_acks;
  }
  // Clusters with different names may share a database.
  const auto settings = std::make_shared<const ddata::shard_settings>(
      ddata::shard_settings{name, num_shards, store, is_replicated, is_in_memory(options),
                            "casty.data/" + (is_replicated ? "" : system->name + '/') + name,
                            &services, std::make_shared<ddata::data_metrics>(name, services)});
  const detail::entity_factory make_shard(
      [settings](const std::string& id, const detail::shard_actors& running) {
        std::uint32_t number = 0;
        (void)std::from_chars(id.data() + (id.empty() ? 0 : 1), id.data() + id.size(), number);
        return ddata::data_shard_behavior(settings, number,
                                          static_cast<std::uint32_t>(running->size()));
      });
  const detail::shard_actors shard_actors =
      detail::open_shards(node, protocol_of_shards(is_replicated), make_shard, type);
  const auto running_shards = static_cast<std::uint32_t>(shard_actors->size());
  auto port = std::make_shared<ddata::client_port>(
      ddata::port_settings{name, node.address(), running_shards, replication.min_acks != 0U,
                           system->first_inbox, is_in_memory(options), journal_access::weak(store),
                           replication, options.role, settings->entity_prefix,
                           is_replicated
                               ? std::nullopt
                               : std::optional(ddata::layout_event(*settings, running_shards))},
      services);
  start_client(node, {port, shard_actors, &services, settings->metrics});
  return port;
}

// A client only reads `copy_directory::view_of`, to learn of lost shards.
class no_copies final : public cluster::copy_observer {
 public:
  void view_changed(std::shared_ptr<const cluster::copy_view> /*view*/) override {}
  void proposal_ended(std::uint64_t /*token*/) override {}
  void backup(const std::string& /*path*/, std::function<void(std::string)> done) override {
    done("a client has no copies");
  }
};

std::shared_ptr<ddata::client_port> open_remote_object(cluster_client& client,
                                                       const std::string& name,
                                                       const cluster::remote_type& found) {
  const cluster::node_services& services = detail::cluster_services_of(client);
  const bool is_replicated = found.definition.protocol != protocol_of_shards(false).name;
  const detail::shard_actors shard_actors =
      detail::open_client_shards(client, name, protocol_of_shards(is_replicated), found.definition);
  if (is_replicated && !found.rules) {
    throw error(errc::unavailable, "no member has a store of '" + name + "'");
  }
  // The checks above also apply to an open object: a later cluster may define it differently.
  return std::static_pointer_cast<ddata::client_port>(services.data.find_or_open(name, [&] {
    services.copies.open(name, {}, std::make_shared<no_copies>());
    ddata::port_settings settings{.type = name,
                                  .address = client.address(),
                                  .num_shards = found.definition.num_shards,
                                  .allows_claims = !found.rules || found.rules->min_acks != 0U,
                                  .home = detail::services_of(client)->first_inbox};
    auto port = std::make_shared<ddata::client_port>(std::move(settings), services);
    const auto metrics = std::make_shared<ddata::data_metrics>(name, services);
    start_client(client, {port, shard_actors, &services, metrics});
    return port;
  }));
}

// An option with its default value does not count, so a name alone finds the object.
void check_same(const ddata::port_settings& open, const distributed_options& options) {
  const auto differs = [](const auto& wanted, const auto& used) {
    return wanted && wanted != used;
  };
  const replication_options& replication = options.replication;
  const char* option = nullptr;
  if (options.journal &&
      (is_in_memory(options) ? !open.is_in_memory
                             : open.journal.lock().get() != &**options.journal)) {
    option = "journal";
  } else if (options.num_shards && *options.num_shards != open.num_shards) {
    option = "num_shards";
  } else if (differs(replication.replicas, open.replication.replicas) ||
             differs(replication.min_acks, open.replication.min_acks) ||
             differs(replication.serves_alone, open.replication.serves_alone) ||
             differs(replication.ack_timeout, open.replication.ack_timeout)) {
    option = "replication";
  } else if (!options.role.empty() && options.role != open.role) {
    option = "role";
  }
  if (option != nullptr) {
    throw error(errc::bad_argument, "this node has opened the distributed data '" + open.type +
                                        "' with another " + option +
                                        "; keep that object, or choose another name");
  }
}

}  // namespace

distributed_data clustered_actor_system::distributed() {
  return distributed(distributed_options());
}

distributed_data clustered_actor_system::distributed(const journal& store) {
  return distributed(distributed_options{.journal = store});
}

distributed_data clustered_actor_system::distributed(const distributed_options& options) {
  const std::string name = !options.name.empty() ? options.name
                           : options.journal     ? journaled_name
                                                 : default_name;
  const cluster::node_services& services = detail::cluster_services_of(*this);
  services.require_member("distributed() with options");
  // The choice may wait, so it must not keep others from opening their objects.
  distributed_options settled = options;
  if (services.data.find(name) == nullptr) {
    settled.journal = options.journal ? options.journal : default_journal(*this, services, name);
    if (settled.journal && options.name.empty()) {
      check_other_default(*this, services, name, *settled.journal);
    }
  }
  auto port = std::static_pointer_cast<ddata::client_port>(services.data.find_or_open(
      name, [&] { return open_object(*this, services, name, settled); }));
  check_same(port->settings(), options);
  return distributed_data(std::move(port));
}

future<distributed_data> cluster_client::distributed(std::string_view name) {
  const detail::explained_reply<distributed_data> reply(inside(), " opening of distributed data");
  auto opened = reply.take_future();
  const auto open = [&facade = client_of(*this), reply,
                     type = std::string(name)](const cluster::remote_type& found) {
    reply.tell(distributed_data(open_remote_object(facade, type, found)));
  };
  detail::cluster_services_of(*this).client->find(
      {std::string(name), open, [reply](const error& failure) { reply.fail(failure); }});
  return opened;
}

}  // namespace casty
