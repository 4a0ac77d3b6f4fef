#include "cluster/node/safe_options.hpp"

#include <string>
#include <utility>

#include "casty/config/settings.hpp"
#include "cluster/node/store_options.hpp"
#include "cluster/services/node_hosting.hpp"
#include "cluster/services/storage_place.hpp"

namespace casty::cluster {

namespace {

bool is_in_file(const cluster_options& options, const std::string& key) {
  return options.config.get() != nullptr && options.config.get()->cluster_places.contains(key);
}

// The SQLite file of a node that may get a default `data_dir`; empty for all others. A stored log
// has the address of its node, so it does not suit a port that the system selects.
std::string file_without_data_dir(const cluster_options& options) {
  const bool may_get_one = options.data_dir.empty() && options.port != 0 && !has_store(options);
  return may_get_one ? sqlite_path_of(options.storage) : "";
}

// A node that has run without a `data_dir` keeps running without one. If it got one now, a rollback
// would leave that folder behind, and the next update would continue with an outdated log. For the
// same reason, a node keeps its folder when the edition is removed.
std::string choose_data_dir(const std::string& file, bool may_create,
                            remote::node_platform& platform, const logger& log) {
  std::string folder = default_data_dir_of(file);
  if (platform.has_path(folder)) {
    return folder;
  }
  if (!may_create) {
    return {};
  }
  if (platform.has_path(file)) {
    log.warning(
        "this node has its file, but no data_dir, and the edition adds one only to a new node; set "
        "data_dir on each node, so that the cluster's state survives a restart of all nodes",
        {{"storage", file}});
    return {};
  }
  // It comes before the file, so that no crash leaves the file alone. The storage reports a folder
  // that is missing.
  return platform.create_folder(folder) ? folder : "";
}

}  // namespace

cluster_options with_safe_defaults(cluster_options options, const safe_defaults& safe,
                                   remote::node_platform& platform, const logger& log) {
  if (safe.waits_for_started.is_on() && !is_in_file(options, "waits_for_started")) {
    options.waits_for_started = true;
  }
  if (safe.refuses_client_erasure.is_on() && !is_in_file(options, "clients_may_erase")) {
    options.clients_may_erase = false;
  }
  if (const std::string file = file_without_data_dir(options); !file.empty()) {
    options.data_dir = choose_data_dir(file, safe.derives_data_dir.is_on(), platform, log);
  }
  return options;
}

// The folder is named after the file. If it did not follow the node, a mistyped `storage` would
// escape the check of `storage.txt`.
cluster_options with_safe_defaults_on_disk(cluster_options options, const safe_defaults& safe,
                                           remote::node_platform& platform, const logger& log) {
  const std::string file = file_without_data_dir(options);
  const std::string address = options.host + ':' + std::to_string(options.port);
  if (!file.empty() && !platform.has_path(default_data_dir_of(file))) {
    options.data_dir = find_data_dir_beside(file, address);
  }
  options = with_safe_defaults(std::move(options), safe, platform, log);
  if (!file.empty() && !options.data_dir.empty()) {
    record_address(options.data_dir, address);
  }
  return options;
}

}  // namespace casty::cluster
