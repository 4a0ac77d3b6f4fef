/// @file
/// The options of a node.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "casty/config/agreed_log_settings.hpp"
#include "casty/config/cluster_profile.hpp"
#include "casty/config/shared_configuration.hpp"
#include "casty/core/duration.hpp"
#include "casty/runtime/log.hpp"

namespace casty {

/// Files in PEM format, as `casty-cert` creates them: the certificate authority that signs the
/// certificates of all nodes, and the certificate and key of this node. The node reads them again
/// after they have changed, and closes connections to peers whose certificate is no longer valid.
struct tls_files {
  std::string ca = {};
  std::string certificate = {};
  std::string key = {};
  std::string crl = {};  ///< the list of revoked certificates; optional
};

/// Options of a node.
struct cluster_options {
  /// Name of the cluster; nodes with another name are refused. Also names the system in logs.
  std::string name = "casty";
  /// The address on which the node listens, and by which other nodes know it. Port 0 selects a free
  /// port.
  std::string host = "127.0.0.1";
  std::uint16_t port = 0;
  /// HOST:PORT by which other nodes reach this node, if it differs from the address on which the
  /// node listens: behind NAT, in a container, or if it listens on all addresses (0.0.0.0).
  std::string advertise = {};
  /// Maps the advertised address of another node to the address by which this node reaches it, if
  /// they differ. Certificates contain the advertised address.
  std::map<std::string, std::string> address_map = {};
  /// A secret that all nodes share. Each connecting node must prove that it has the secret. It
  /// needs 16 random bytes or more, unless the node listens only on the loopback interface.
  /// There, a node without it and `tls` uses the **default secret**, a private file in the home of
  /// its user. So it admits only the nodes and clients of that user.
  std::string secret = {};
  /// The secret before a change. Nodes that still have it can connect meanwhile.
  std::string previous_secret = {};
  /// TLS 1.2 or later, with certificates on both sides.
  std::optional<tls_files> tls = {};
  /// A node without `secret` and `tls` admits everybody who can reach it, and may listen on other
  /// addresses than loopback.
  bool insecure = false;
  /// A node that has been unreachable for this time is lost: see `node_lost`.
  duration unreachable_timeout = duration::seconds(10);

  // Membership. A node with none of the next four options only does remoting. It becomes a cluster
  // of one when it spawns entities or a singleton, or arrives at a barrier.

  /// The nodes that form the cluster, HOST:PORT. Give all nodes the same list, with three nodes if
  /// possible. The cluster forms when all of them run; other nodes join it. Empty: this node alone.
  /// A DNS name may stand for several nodes, as the name of a headless service does. Then
  /// `required_quorum` must be more than half of them, and each node advertises its IP address.
  std::vector<std::string> seed_nodes = {};
  /// Other members see them in `cluster_member`.
  std::vector<std::string> roles = {};
  /// The version of the program, any text. While members of several versions are up, shards move
  /// only away from members that leave or fail, and to members with the version of the youngest
  /// one. So a rolling update moves each shard about once.
  std::string version = {};
  /// The constructor returns when this number of members is up, including this node.
  std::uint32_t required_quorum = 0;
  /// A folder for the cluster's state, which then survives the restart of all nodes. Each node
  /// needs its own. Empty: the folder PATH.cluster beside a SQLite `storage`, and otherwise memory.
  std::string data_dir = {};
  cluster_profile profile = cluster_profile::standard;
  /// The longest wait for `required_quorum`.
  duration start_timeout = duration::seconds(60);

  /// Number of threads that run actors; 0 selects one per usable processor.
  unsigned workers = 0;
  log_level log = log_level::as_configured;
  log_hook log_to = {};
  /// Configuration of the system, its actors, gossip, heartbeats and the failure detector. For the
  /// other settings of the node, see `cluster_options_of`.
  shared_configuration config = {};

  /// Any text, such as a rack or a data center. The copies of a replicated shard go to different
  /// zones where possible. Empty: the host of the node's address.
  std::string zone = {};
  /// With PostgreSQL or etcd, the node is a member without `seed_nodes` and `data_dir`.
  agreed_log_settings agreed_log = {};

  /// Types with a journal serve only after `clustered_actor_system::import_archive` has filled it.
  /// Set it on all nodes. It may stay set afterwards. Data in memory does not wait.
  bool awaits_import = false;

  /// The secret of a `cluster_client`, which does not admit a member. A node with `secret` takes no
  /// clients without it. It has the same minimum length, and needs `secret` or `tls` beside it.
  std::string client_secret = {};
  /// The `client_secret` before a change. Clients that still have it can connect meanwhile.
  std::string previous_client_secret = {};
  /// The most clients of the cluster at a time, up to 1,000. The value of the leader applies.
  std::uint32_t clients_max = 1000;
  /// Lets each `cluster_client` call `entity_ref::erase` for any entity. Set it on all nodes.
  bool clients_may_erase = false;

  /// The place of the events of hosted types: "sqlite:PATH" for a file on each node, any
  /// connection string of libpq, such as "postgresql://HOST/DATABASE", or "memory". A simulation
  /// opens a journal of that kind on its own disks, or in its own database.
  std::string storage = {};

  /// Set by `cluster_options_of`. A node refuses other options if their `config` has a section
  /// `[cluster]`, because they would ignore it.
  bool is_from_config = false;
};

/// Returns the options in `[system]` and `[cluster]` of `casty.toml`, together with the whole
/// configuration.
[[nodiscard]] cluster_options cluster_options_of(const shared_configuration& from);

}  // namespace casty
