/// @file
/// `cluster_client`: uses the entities and the distributed data of a cluster from outside.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "casty/cluster/system.hpp"

namespace casty {

/// Options of a client.
struct client_options {
  /// The name of the cluster.
  std::string name = "casty";
  /// HOST:PORT of some members, or of a name or a load balancer that leads to them. The client
  /// learns the other members, and must reach each one at its advertised address.
  std::vector<std::string> seed_nodes = {};
  /// The `cluster_options::client_secret` of the members. Without it and `tls`, the client uses the
  /// default secret of its user, as a node does.
  std::string secret = {};
  /// With a certificate of `casty-cert client`.
  std::optional<tls_files> tls = {};
  /// See `cluster_options`.
  std::map<std::string, std::string> address_map = {};
  /// Any text of up to 256 bytes, by which operators know the client in `casty cluster clients`.
  std::string label = {};
  /// The most asks to entities and singletons that wait for a reply of a member. A further one
  /// fails with mailbox_full, and was not sent. `exactly_once` tries it again.
  std::uint32_t requests_max = 65'536;
  /// The longest wait of the constructor for the cluster. With 0, it does not wait.
  duration start_timeout = duration::seconds(10);

  /// Number of threads that run actors; 0 selects one per usable processor.
  unsigned workers = 0;
  log_level log = log_level::as_configured;
  log_hook log_to = {};
  /// Configuration of the system and its actors. For `[cluster]`, see `client_options_of`.
  shared_configuration config = {};
  /// Without `secret` and `tls`, the client has no credentials, for members that are `insecure`.
  bool insecure = false;
};

/// Returns the name in `[system]`, and `seed_nodes`, `client_secret`, `tls`, `insecure`,
/// `address_map` and `start_timeout_seconds` (by default 60) of `[cluster]`, together with the
/// whole configuration.
[[nodiscard]] client_options client_options_of(const shared_configuration& from);

/// An actor system that sends to the entities, singletons and distributed data of a cluster, in one
/// hop. It is not a member: it has no listening port, no vote and no shards, and the members do not
/// need it. They can use the refs that it sends to them, but other clients cannot. A client can
/// read and change all entities and data, so it must be trusted with them.
///
/// The client has a **session**, which it renews at the leader. The session outlasts the failure or
/// replacement of any member. If the client is paused or cut off for longer than a member lease,
/// it loses its locks, and its session ends. When it reaches the leader again, open requests fail
/// with unavailable, refs between its actors and the actors of members end, and it publishes
/// `removed_from_cluster`. Then it begins another session by itself. Its refs to entities,
/// singletons and data stay valid.
///
/// The termination first waits for open requests, and until its messages have reached their shards.
///
/// @thread  Same as `actor_system`.
class cluster_client : public clustered_actor_system {
 public:
  /// @throws  `casty::error` with bad_argument; with unavailable at once if the members refuse the
  ///          credentials, or after `start_timeout`; with full if the cluster has too many clients.
  explicit cluster_client(const client_options& options);
  explicit cluster_client(const shared_configuration& from)
      : cluster_client(client_options_of(from)) {}

  /// Opens the entities that the members have spawned with this name. The number of shards comes
  /// from the cluster. `ids`, `project` and `events_of` of the result are only for members.
  ///
  /// The future fails with:
  ///
  /// - unknown_type if no member has spawned the type
  /// - schema_mismatch if the type has another protocol
  /// - too_large beyond 1,000 types
  /// - unavailable or full like the constructor, but after 15 s
  template <class Protocol>
  future<sharded_ref<Protocol>> sharded(std::string_view type);
  template <class Protocol>
  future<sharded_ref<Protocol>> sharded(entity_type<Protocol> type) {
    return sharded<Protocol>(type.name());
  }
  /// Opens a singleton, likewise.
  template <class Protocol>
  future<actor_ref<Protocol>> singleton(std::string_view name);
  /// Opens distributed data, likewise: see `distributed_options::name`. This function is in the
  /// library casty-ddata.
  future<distributed_data> distributed(std::string_view name = "data");

  /// False while the client has no session, or no contact with the leader.
  [[nodiscard]] bool is_connected() const noexcept;

  // Only members run entities, arrive at barriers and move archives.
  using actor_system::ask;
  using actor_system::spawn;
  template <class OnlyMembersRunEntities, class Name>
  void spawn(sharded_behavior<OnlyMembersRunEntities>, const Name&) = delete;
  template <class OnlyMembersRunSingletons>
  void spawn(singleton_behavior<OnlyMembersRunSingletons>, std::string_view) = delete;

 private:
  friend clustered_actor_system;
  using clustered_actor_system::barrier;
  using clustered_actor_system::export_archive;
  using clustered_actor_system::host;
  using clustered_actor_system::import_archive;
  using clustered_actor_system::lookup;
  using clustered_actor_system::resume_after_export;
  using clustered_actor_system::started;
  using clustered_actor_system::storage;

  // A second facade of the same system, for actors.
  cluster_client(detail::system_services* inside, parts* known) noexcept
      : clustered_actor_system(inside, known) {}
};

/// Returns the client behind an `actor_system&`, for example behind `ctx.system()` in an actor.
///
/// @throws  `casty::error` with bad_argument if the system is not a client.
[[nodiscard]] cluster_client& client_of(actor_system& system);

}  // namespace casty
