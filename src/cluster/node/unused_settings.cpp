#include "cluster/node/unused_settings.hpp"

#include <algorithm>
#include <utility>

#include "config/resolving.hpp"
#include "config/unknown_key.hpp"

namespace casty::cluster {

namespace {

constexpr duration entry_check_interval = duration::seconds(5);

void warn_of_setting(const logger& log, const std::string& place, const std::string& text) {
  log.warning("the configuration may not have the intended effect",
              {{"reason", place.empty() ? text : place + ": " + text}});
}

}  // namespace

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
