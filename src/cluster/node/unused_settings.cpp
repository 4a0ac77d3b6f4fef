#include "cluster/node/unused_settings.hpp"

#include <algorithm>
#include <utility>

#include "config/resolving.hpp"
#include "config/unknown_key.hpp"
#include "core/reject_if.hpp"

namespace casty::cluster {

namespace {

constexpr duration entry_check_interval = duration::seconds(5);

void warn_of_setting(const logger& log, const std::string& place, const std::string& text) {
  log.warning("the configuration may not have the intended effect",
              {{"reason", place.empty() ? text : place + ": " + text}});
}

}  // namespace

void warn_of_ignored_keys(const logger& log, const cluster_options& options, bool refuses) {
  const configuration* const config = options.config.get();
  if (config == nullptr) {
    return;
  }
  const cluster_settings& file = config->cluster;
  const cluster_settings unset;
  const cluster_options plain;
  std::string keys;
  std::string place;
  const auto check = [&](const std::string& key, bool is_in_file, auto option) {
    if (is_in_file && options.*option == plain.*option) {
      keys.append(keys.empty() ? "" : ", ").append(key);
      if (place.empty() && config->cluster_places.contains(key)) {
        place = config->cluster_places.at(key);
      }
    }
  };
  using code = cluster_options;
  check("seed_nodes", !file.seed_nodes.empty(), &code::seed_nodes);
  check("log", file.log != unset.log, &code::agreed_log);
  check("host", file.host != unset.host, &code::host);
  // A program that has taken the seeds of the file may choose any free port on purpose.
  check("port",
        (file.port != unset.port || config->cluster_places.contains("port")) &&
            file.port != plain.port && file.seed_nodes != options.seed_nodes,
        &code::port);
  check("advertise", file.advertise.has_value(), &code::advertise);
  check("address_map", !file.address_map.empty(), &code::address_map);
  check("secret", file.secret || file.secret_file, &code::secret);
  check("previous_secret", file.previous_secret || file.previous_secret_file,
        &code::previous_secret);
  check("client_secret", file.client_secret || file.client_secret_file, &code::client_secret);
  check("previous_client_secret", file.previous_client_secret || file.previous_client_secret_file,
        &code::previous_client_secret);
  check("clients_max", file.clients_max != unset.clients_max, &code::clients_max);
  check("clients_may_erase", !file.clients_may_erase, &code::clients_may_erase);
  check("roles", !file.roles.empty(), &code::roles);
  check("version", file.version.has_value(), &code::version);
  check("required_quorum", file.required_quorum != 0 && file.seed_nodes != options.seed_nodes,
        &code::required_quorum);
  check("data_dir", file.data_dir.has_value(), &code::data_dir);
  check("storage", file.storage.has_value(), &code::storage);
  check("zone", file.zone.has_value(), &code::zone);
  check("awaits_import", file.awaits_import, &code::awaits_import);
  check("waits_for_started", file.waits_for_started, &code::waits_for_started);
  check("unreachable_timeout_seconds",
        file.unreachable_timeout_seconds != unset.unreachable_timeout_seconds,
        &code::unreachable_timeout);
  check("start_timeout_seconds", file.start_timeout_seconds != unset.start_timeout_seconds,
        &code::start_timeout);
  check("started_after_seconds", file.started_after_seconds != unset.started_after_seconds,
        &code::started_after);
  if (file.tls.ca && !options.tls) {
    keys += keys.empty() ? "tls" : ", tls";
  }
  if (!keys.empty()) {
    const std::string text = "the options of this node ignore " + keys +
                             " of [cluster]; begin with cluster_options_of(config)";
    reject_if(refuses, place.empty() ? text : place + ": " + text);
    warn_of_setting(log, place, text);
  }
}

unused_entries::unused_entries(logger log, net::transport& transport, node_shards& shards,
                               shared_configuration config)
    : log_(log), transport_(transport), shards_(shards), config_(std::move(config)) {
  if (config_.get() == nullptr) {
    return;
  }
  for (const named_actor_settings& each : config_.get()->actors) {
    const actor_settings& keys = each.settings;
    if (keys.threads || keys.replay_version || keys.replays_in_background || keys.walk_share ||
        keys.sharding.num_shards || keys.replication != replication_settings()) {
      unused_.push_back(&each);
    }
  }
  check_later();
}

void unused_entries::check_later() {
  if (unused_.empty()) {
    return;
  }
  timer_ = transport_.after(entry_check_interval, [this] {
    shards_.survey([this](const auto& placed) {
      std::vector<std::string> agreed;
      for (const auto& [name, type] : placed) {
        std::erase(unused_, detail::entry_for(*config_.get(), name));
        if (!type.owners.empty()) {
          agreed.push_back(name);
        }
      }
      check(agreed);
      check_later();
    });
  });
}

void unused_entries::check(const std::vector<std::string>& types) {
  if (std::exchange(types_, types) != types) {  // the programs still spawn types
    return;
  }
  std::vector<std::string> without_entry = types;
  std::erase_if(without_entry, [this](const std::string& each) {
    return shards_.find(each) == nullptr || detail::entry_for(*config_.get(), each) != nullptr;
  });
  std::erase_if(unused_, [&](const named_actor_settings* entry) {
    const auto meant = std::ranges::find_if(without_entry, [&](const std::string& each) {
      return detail::is_misspelling(entry->name, each);
    });
    if (meant == without_entry.end()) {
      return false;
    }
    warn_of_setting(log_, entry->place,
                    "[actors." + entry->name +
                        "] applies to no type of the cluster, and the type '" + *meant +
                        "' has no entry; check the name");
    return true;
  });
}

}  // namespace casty::cluster
