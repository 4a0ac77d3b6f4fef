/// @file
/// The settings of `casty.toml` as C++ types, with the default and unit of each key.
///
/// Not part of `casty/actor.hpp`.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "casty/config/agreed_log_settings.hpp"
#include "casty/config/cluster_profile.hpp"
#include "casty/core/dispatcher.hpp"
#include "casty/core/log_level.hpp"
#include "casty/core/mailbox.hpp"
#include "casty/core/supervision.hpp"

namespace casty {

/// `[system]`
struct system_settings {
  std::string name = "casty";
  std::uint32_t workers = 0;  ///< threads that run actors; 0: one per usable processor
  double shutdown_deadline_seconds = 10;
  double drain_timeout_seconds = 5;  ///< for the hooks of `before_termination`

  friend bool operator==(const system_settings&, const system_settings&) = default;
};

/// `[log]`
struct log_settings {
  log_level level = log_level::info;

  friend bool operator==(const log_settings&, const log_settings&) = default;
};

/// The table `mailbox` of `[defaults]` or of an actor. `[defaults]` provide values that an actor's
/// table lacks; then the built-in defaults apply.
struct mailbox_settings {
  std::optional<std::uint32_t> capacity = {};    ///< messages that may wait; 0, the default: any
  std::optional<casty::overflow> overflow = {};  ///< drop_new

  friend bool operator==(const mailbox_settings&, const mailbox_settings&) = default;
};

/// `supervision`. If any key is set, the strategy applies to every actor whose code has no strategy
/// and whose behavior can be copied. By default it restarts an actor 3 times within 60 s.
struct supervision_settings {
  std::optional<directive> strategy = {};            ///< restart, if another key is set
  std::optional<std::uint32_t> max_restarts = {};    ///< 3
  std::optional<double> within_seconds = {};         ///< 60
  std::optional<double> backoff_min_seconds = {};    ///< 0, the default: restart immediately
  std::optional<double> backoff_max_seconds = {};    ///< 30
  std::optional<double> backoff_jitter = {};         ///< 0 to 1; 0.2
  std::optional<double> backoff_reset_seconds = {};  ///< 60

  friend bool operator==(const supervision_settings&, const supervision_settings&) = default;
};

/// `sharding`, for a type of entities.
struct sharding_settings {
  /// 100, or 16 for distributed data. A number in `entity_options` overrides this key. In the other
  /// options, only a number that differs from the default does.
  std::optional<std::uint32_t> num_shards = {};
  // See `sharding_options`.
  std::optional<bool> skips_late = {};
  std::optional<double> wait_max_seconds = {};
  std::optional<std::uint32_t> waking_max = {};
  std::optional<std::uint32_t> running_max = {};
  std::optional<std::uint32_t> reminders_max = {};
  std::optional<std::uint32_t> deliveries_max = {};
  std::optional<std::uint32_t> stored_bytes_max = {};
  std::optional<double> keep_keys_for_seconds = {};
  std::optional<std::uint32_t> keys_max = {};

  friend bool operator==(const sharding_settings&, const sharding_settings&) = default;
};

/// `replication`, for a type of entities or a singleton. See `replication_options`.
struct replication_settings {
  std::optional<std::uint32_t> replicas = {};      ///< 2 for `host` and distributed data, else 0
  std::optional<std::uint32_t> min_acks = {};      ///< not set: all replicas that are in sync
  std::optional<double> ack_timeout_seconds = {};  ///< 5
  std::optional<bool> serves_alone = {};           ///< false

  friend bool operator==(const replication_settings&, const replication_settings&) = default;
};

/// `[defaults]`, `[actors.NAME]`, and the result of `settings_for`.
struct actor_settings {
  mailbox_settings mailbox = {};
  supervision_settings supervision = {};
  std::optional<casty::dispatcher> dispatcher = {};  ///< shared or blocking; shared
  std::optional<std::uint32_t> threads = {};  ///< of a type of blocking entities, per node; 16
  sharding_settings sharding = {};
  replication_settings replication = {};
  // Of a hosted type; see `entity_options`.
  std::optional<std::string> replay_version = {};
  std::optional<bool> replays_in_background = {};  ///< false
  std::optional<double> walk_share = {};           ///< 0.1

  friend bool operator==(const actor_settings&, const actor_settings&) = default;
};

/// An entry of `[actors]`. A name of letters, digits, `_` and `-` matches exactly. Any other name
/// is a regular expression (ECMAScript), which must match the whole name of an actor.
struct named_actor_settings {
  std::string name;
  actor_settings settings = {};
  std::shared_ptr<const void> pattern = {};  ///< for casty: the compiled expression
  std::string place = {};                    ///< for warnings: "casty.toml:7:1"

  friend bool operator==(const named_actor_settings& left, const named_actor_settings& right) {
    return left.name == right.name && left.settings == right.settings;
  }
};

/// `[cluster.gossip]`. Each node uses the values of its own file.
struct gossip_settings {
  double interval_seconds = 1;
  std::uint32_t fanout = 3;  ///< members that are contacted per interval

  friend bool operator==(const gossip_settings&, const gossip_settings&) = default;
};

/// `[cluster.heartbeat]`. All members use the values that the founder with the first address had
/// when the cluster formed.
struct heartbeat_settings {
  double interval_seconds = 0.5;

  friend bool operator==(const heartbeat_settings&, const heartbeat_settings&) = default;
};

/// `[cluster.failure_detector]`. All members use the values of one founder, as for `heartbeat`. A
/// value that the member leases cannot tolerate is raised, with a warning.
/// @source  Hayashibara et al. 2004, "The φ accrual failure detector".
struct failure_detector_settings {
  double threshold = 8;
  std::uint32_t max_sample_size = 200;
  double min_std_deviation_ms = 100;
  double acceptable_heartbeat_pause_ms = 2900;
  double first_heartbeat_estimate_ms = 500;  ///< the interval that is assumed before the first one

  friend bool operator==(const failure_detector_settings&,
                         const failure_detector_settings&) = default;
};

/// `[cluster.tls]`: files in PEM format. Set the first three, or none.
struct tls_settings {
  std::optional<std::string> ca = {};
  std::optional<std::string> certificate = {};
  std::optional<std::string> key = {};
  std::optional<std::string> crl = {};  ///< revoked certificates

  friend bool operator==(const tls_settings&, const tls_settings&) = default;
};

/// `[cluster]`
struct cluster_settings {
  std::string host = "127.0.0.1";
  std::uint32_t port = 25520;                       ///< 0: any free port
  std::optional<std::string> advertise = {};        ///< "host:port" for other nodes, if it differs
  std::optional<std::string> secret = {};           ///< shared by all nodes
  std::optional<std::string> previous_secret = {};  ///< also accepted, while the secret changes
  bool insecure = false;  ///< without secret and certificates, everybody may connect
  double unreachable_timeout_seconds = 10;  ///< a node that is unreachable for longer is lost
  /// Addresses that other nodes advertise, and where this node reaches them instead.
  std::map<std::string, std::string> address_map = {};
  tls_settings tls = {};

  std::vector<std::string> seed_nodes = {};  ///< "host:port" of the nodes that form the cluster
  std::vector<std::string> roles = {};
  std::optional<std::string> version = {};   ///< of the program, for rolling updates
  std::uint32_t required_quorum = 0;         ///< members to wait for at the start; 0: none
  double start_timeout_seconds = 60;         ///< for `required_quorum` members to be up
  std::optional<std::string> data_dir = {};  ///< keeps the agreed log; without it, in memory
  cluster_profile profile = cluster_profile::standard;  ///< see `cluster_defaults`
  gossip_settings gossip = {};
  heartbeat_settings heartbeat = {};
  failure_detector_settings failure_detector = {};
  std::optional<std::string> zone = {};  ///< for the placement of copies; without it, the host
  agreed_log_settings log = {};
  bool awaits_import = false;  ///< see `cluster_options`

  std::optional<std::string> client_secret = {};           ///< admits clients, but no members
  std::optional<std::string> previous_client_secret = {};  ///< also accepted, while it changes
  std::uint32_t clients_max = 1000;                        ///< see `cluster_options`

  /// Files that contain the secrets of these names. `cluster_options_of` reads them.
  std::optional<std::string> secret_file = {};
  std::optional<std::string> previous_secret_file = {};
  std::optional<std::string> client_secret_file = {};
  std::optional<std::string> previous_client_secret_file = {};

  bool clients_may_erase = false;           ///< see `cluster_options`
  std::optional<std::string> storage = {};  ///< likewise

  friend bool operator==(const cluster_settings&, const cluster_settings&) = default;
};

/// The defaults of `[cluster]` for a profile. `profile = "fast"` in a file changes the defaults of
/// `heartbeat` and `failure_detector`; keys in the file still take precedence.
[[nodiscard]] cluster_settings cluster_defaults(cluster_profile profile);

/// `[observe]`: the HTTP server of a node or a `casty::observer`.
struct observe_settings {
  std::optional<std::uint32_t> port = {};      ///< without it, there is no server; 0: any free port
  std::string host = "127.0.0.1";              ///< an IP address
  std::optional<std::string> token_file = {};  ///< needed unless `host` is a loopback address
  bool shows_entity_data = false;              ///< the page shows the state and events of entities

  friend bool operator==(const observe_settings&, const observe_settings&) = default;
};

/// The content of a configuration file, with defaults for missing keys.
struct configuration {
  system_settings system = {};
  log_settings log = {};
  actor_settings defaults = {};
  std::vector<named_actor_settings> actors = {};  ///< in the order of the file
  cluster_settings cluster = {};
  /// About keys without an effect and doubtful values, with their places. A system logs them.
  std::vector<std::string> warnings = {};
  observe_settings observe = {};
  /// For errors: the places of the keys of `[cluster]` and `[cluster.log]`. The entry "log.engine"
  /// is "casty.toml:7:1", for example.
  std::map<std::string, std::string> cluster_places = {};

  /// Compares the settings, not the warnings.
  friend bool operator==(const configuration& left, const configuration& right) {
    return left.system == right.system && left.log == right.log &&
           left.defaults == right.defaults && left.actors == right.actors &&
           left.cluster == right.cluster && left.observe == right.observe;
  }
};

/// Returns the settings for the actor with this name. For each key, the actor's own entry takes
/// precedence over the defaults.
///
/// An entry with the exact name takes precedence over regular expressions, of which the first match
/// in the file counts. An actor without a name gets the defaults. Names that begin with `_` are
/// reserved for casty, and get no settings.
[[nodiscard]] actor_settings settings_for(const configuration& from, std::string_view name);

/// Empty if the settings have no capacity.
[[nodiscard]] std::optional<mailbox> mailbox_of(const actor_settings& from) noexcept;
/// Empty if the settings have no key of `supervision`.
[[nodiscard]] std::optional<one_for_one_strategy> strategy_of(const actor_settings& from);

}  // namespace casty
