#include "cluster/node/node_options.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "casty/config/settings.hpp"
#include "cluster/node/store_options.hpp"
#include "cluster/services/node_hosting.hpp"
#include "cluster/state/cluster_state.hpp"
#include "config/secret_file.hpp"
#include "core/reject_if.hpp"
#include "net/peer/identity.hpp"
#include "net/transport/host_and_port.hpp"

namespace casty::cluster {

namespace {

// A recorded handshake allows to check guesses. With 128 random bits, nobody finds the secret.
constexpr std::size_t secret_bytes_min = 16;

// Throws if `config` has keys in [cluster] that only `cluster_options_of` applies. A program that
// begins with that function may replace any option.
void check_config(const cluster_options& options) {
  const configuration* const config = options.config.get();
  if (config == nullptr || options.is_from_config) {
    return;
  }
  cluster_settings applied = cluster_defaults(config->cluster.profile);
  applied.gossip = config->cluster.gossip;
  applied.heartbeat = config->cluster.heartbeat;
  applied.failure_detector = config->cluster.failure_detector;
  reject_if(config->cluster != applied || config->cluster_places.contains("port"),
            "these options ignore [cluster] of their configuration; begin with "
            "cluster_options_of(config), and then set the options that differ");
}

void check_address(const std::string& option, const std::string& address) {
  reject_if(address.find_first_of(", \t") != std::string::npos,
            "'" + address + "' in " + option +
                " contains a comma or a space; a string holds one HOST:PORT");
  reject_if(net::is_client_address(address),
            "'" + address + "' in " + option + " is the address of a client");
  (void)net::parts_of(address);
}

void check_client_access(const cluster_options& options) {
  const std::string& secret = options.client_secret;
  const auto is_of_members = [&](const std::string& each) {
    return !each.empty() && (each == options.secret || each == options.previous_secret);
  };
  reject_if(options.clients_max > clients_of_a_cluster_max,
            "clients_max is " + std::to_string(options.clients_max) + "; the limit is " +
                std::to_string(clients_of_a_cluster_max));
  reject_if(secret.empty() && !options.previous_client_secret.empty(),
            "previous_client_secret has no effect without client_secret");
  reject_if(!secret.empty() && options.secret.empty() && !options.tls,
            "client_secret needs secret or tls; otherwise anybody can join as a member");
  reject_if(is_of_members(secret) || is_of_members(options.previous_client_secret),
            "client_secret must differ from secret; otherwise a client can join as a member");
  reject_if(!secret.empty() && secret.size() < secret_bytes_min && !net::is_loopback(options.host),
            "client_secret has " + std::to_string(secret.size()) + " bytes; it needs at least " +
                std::to_string(secret_bytes_min) + " random ones");
}

bool ignores_credentials(const client_options& options, const cluster_settings& given) {
  const bool has_tls = given.tls.ca && given.tls.certificate && given.tls.key;
  const bool has_secret = !given.client_secret.value_or("").empty() || given.client_secret_file;
  return (has_tls && !options.tls) || (has_secret && options.secret.empty());
}

}  // namespace

bool is_member(const cluster_options& options) {
  return !options.seed_nodes.empty() || !options.roles.empty() || options.required_quorum != 0 ||
         !options.data_dir.empty() || has_store(options);
}

void check_options(const cluster_options& options) {
  reject_if(options.name.empty(), "a cluster without a name");
  reject_if(
      options.advertise.empty() && (options.host == "0.0.0.0" || options.host == "::"),
      options.host +
          " is every address of the machine: advertise the one by which others know the node");
  reject_if(!net::is_loopback(options.host) && options.secret.empty() && !options.tls &&
                !options.insecure,
            options.host +
                " can be reached by others: give the node a secret or "
                "certificates, or set insecure");
  reject_if(!net::is_loopback(options.host) && !options.secret.empty() &&
                options.secret.size() < secret_bytes_min,
            "the secret has " + std::to_string(options.secret.size()) + " bytes; " + options.host +
                " can be reached by others, so it needs at least " +
                std::to_string(secret_bytes_min) + " random ones");
  reject_if(options.secret.empty() && !options.previous_secret.empty(),
            "previous_secret has no effect without secret");
  reject_if(options.zone.size() > zone_bytes_max,
            "zone has " + std::to_string(options.zone.size()) +
                " bytes; choose a name of at most " + std::to_string(zone_bytes_max));
  for (const std::string& each : options.seed_nodes) {
    check_address("seed_nodes", each);
  }
  if (!options.advertise.empty()) {
    check_address("advertise", options.advertise);
  }
  check_store_options(options);
  if (!options.storage.empty()) {
    (void)kind_of_storage(options.storage);
  }
  check_client_access(options);
  check_config(options);
}

cluster_options node_options_of(const client_options& options) {
  reject_if(options.name.empty() || options.seed_nodes.empty(),
            "a client needs the name of its cluster, and seed_nodes");
  for (const std::string& each : options.seed_nodes) {
    check_address("seed_nodes", each);
  }
  reject_if(options.label.size() > cluster_state::name_bytes_max,
            "label has " + std::to_string(options.label.size()) + " bytes; the limit is " +
                std::to_string(cluster_state::name_bytes_max));
  if (const configuration* const given = options.config.get();
      given != nullptr && ignores_credentials(options, given->cluster)) {
    throw error(errc::bad_argument,
                "these options ignore the credentials in their configuration; begin with "
                "client_options_of(config)");
  }
  reject_if(options.requests_max == 0, "requests_max must be positive");
  return {.name = options.name,
          .address_map = options.address_map,
          .secret = options.secret,
          .tls = options.tls,
          .workers = options.workers,
          .log = options.log,
          .log_to = options.log_to,
          .config = options.config};
}

}  // namespace casty::cluster

namespace casty {

namespace {

std::string configured_secret(const std::string& key, const std::optional<std::string>& text,
                              const std::optional<std::string>& file) {
  reject_if(text && file, key + " and " + key + "_file are both set; remove one of them");
  return file ? detail::read_secret_file(key + "_file", *file) : text.value_or("");
}

// A client may lack the right to read the files of the other three secrets.
cluster_options options_with_client_secret(const shared_configuration& from) {
  if (from.get() == nullptr) {
    return {};
  }
  const configuration& config = *from.get();
  const cluster_settings& section = config.cluster;
  cluster_options made;
  made.name = config.system.name;
  made.host = section.host;
  made.port = static_cast<std::uint16_t>(section.port);
  made.advertise = section.advertise.value_or("");
  if (section.tls.ca && section.tls.certificate && section.tls.key) {
    made.tls = tls_files{*section.tls.ca, *section.tls.certificate, *section.tls.key,
                         section.tls.crl.value_or("")};
  }
  made.insecure = section.insecure;
  made.address_map = section.address_map;
  made.unreachable_timeout =
      duration::nanoseconds(static_cast<std::int64_t>(section.unreachable_timeout_seconds * 1e9));
  made.seed_nodes = section.seed_nodes;
  made.roles = section.roles;
  made.version = section.version.value_or("");
  made.required_quorum = section.required_quorum;
  made.start_timeout =
      duration::nanoseconds(static_cast<std::int64_t>(section.start_timeout_seconds * 1e9));
  made.data_dir = section.data_dir.value_or("");
  made.profile = section.profile;
  made.config = from;
  made.is_from_config = true;
  made.zone = section.zone.value_or("");
  made.agreed_log = section.log;
  made.awaits_import = section.awaits_import;
  made.client_secret =
      configured_secret("client_secret", section.client_secret, section.client_secret_file);
  made.clients_max = section.clients_max;
  made.clients_may_erase = section.clients_may_erase;
  made.storage = section.storage.value_or("");
  return made;
}

}  // namespace

cluster_options cluster_options_of(const shared_configuration& from) {
  cluster_options made = options_with_client_secret(from);
  if (from.get() != nullptr) {
    const cluster_settings& section = from.get()->cluster;
    made.secret = configured_secret("secret", section.secret, section.secret_file);
    made.previous_secret =
        configured_secret("previous_secret", section.previous_secret, section.previous_secret_file);
    made.previous_client_secret =
        configured_secret("previous_client_secret", section.previous_client_secret,
                          section.previous_client_secret_file);
  }
  return made;
}

client_options client_options_of(const shared_configuration& from) {
  const cluster_options node = options_with_client_secret(from);
  return {.name = node.name,
          .seed_nodes = node.seed_nodes,
          .secret = node.client_secret,
          .tls = node.tls,
          .address_map = node.address_map,
          .start_timeout = node.start_timeout,
          .config = from,
          .insecure = node.insecure};
}

}  // namespace casty
