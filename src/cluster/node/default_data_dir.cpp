#include "cluster/node/default_data_dir.hpp"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>

#include "casty/core/error.hpp"
#include "cluster/node/store_options.hpp"
#include "cluster/services/node_hosting.hpp"
#include "cluster/services/storage_place.hpp"
#include "core/reject_if.hpp"
#include "persistence/folders.hpp"
#include "persistence/sqlite/file_lock.hpp"

namespace casty::cluster {

namespace {

void require_data_dir(const std::string& folder, const std::error_code& failed) {
  if (failed) {
    throw error(errc::unavailable, "data_dir '" + folder + "': " + failed.message());
  }
}

node_addresses addresses_of(const cluster_options& options) {
  const std::string listening = options.host + ':' + std::to_string(options.port);
  return {listening, options.advertise.empty() ? listening : options.advertise};
}

// The folder is named after the file. If it did not follow the node, a mistyped `storage` would
// escape the check of `storage.txt`. A port that the system selects does not identify a node.
std::string choose_folder(const cluster_options& options, const node_addresses& own) {
  const std::string file = sqlite_path_of(options.storage);
  std::string folder = default_data_dir_of(file);
  if (options.port != 0 && !detail::path_exists(folder)) {
    if (std::string former = find_data_dir_beside(file, own.listening); !former.empty()) {
      return former;
    }
  }
  if (!detail::path_exists(std::filesystem::path(resolved_path(file)).parent_path())) {
    return {};
  }
  return folder;
}

// A record without the advertised address can be compared only if the node advertises none.
bool has_other_address(const cluster_options& options, const node_addresses& recorded,
                       const node_addresses& own) {
  if (options.advertise.empty() && options.port == 0) {
    return true;
  }
  if (!recorded.advertised.empty()) {
    return recorded.advertised != own.advertised;
  }
  return options.advertise.empty() && !recorded.listening.empty() &&
         recorded.listening != own.listening;
}

// A node must start on a full disk. Without the record, a later start only lacks a check.
void try_recording(const std::string& folder, const node_addresses& own, const logger& log) try {
  record_addresses(folder, own);
} catch (const error& failed) {
  log.warning("the address of this node is not recorded", {{"reason", failed.what()}});
}

// The lock protects the log of a running node whose `storage` this one has been given by mistake.
// Returns false if there is no log.
bool delete_agreed_log(const std::string& folder) {
  const std::string file = agreed_log_file_of(folder);
  if (!detail::path_exists(file)) {
    return false;
  }
  std::error_code failed;
  const sqlite::file_lock lock(file.c_str(), file);
  for (const char* const suffix : {"-wal", "-shm", "-journal", ""}) {
    std::filesystem::remove(file + suffix, failed);
    require_data_dir(folder, failed);
  }
  return true;
}

}  // namespace

bool derives_data_dir(const cluster_options& options) {
  return options.data_dir.empty() && !has_store(options) &&
         !sqlite_path_of(options.storage).empty();
}

std::string prepare_default_data_dir(const cluster_options& options, const logger& log) {
  const node_addresses own = addresses_of(options);
  std::string folder = choose_folder(options, own);
  if (folder.empty()) {
    return folder;
  }
  require_data_dir(folder, detail::create_durable_folder(folder));
  const node_addresses recorded = recorded_addresses(folder);
  if (has_other_address(options, recorded, own) && delete_agreed_log(folder) && options.port != 0) {
    log.info("the node has a new address, so it starts without its former cluster state",
             {{"address", own.advertised}, {"data_dir", folder}});
  }
  if (recorded != own) {
    try_recording(folder, own, log);
  }
  return folder;
}

void check_owner_of_data_dir(const cluster_options& options) {
  const std::string own = addresses_of(options).advertised;
  const std::string owner = recorded_addresses(options.data_dir).advertised;
  const bool has_other_seeds = std::ranges::any_of(
      options.seed_nodes, [&own](const std::string& each) { return each != own; });
  reject_if(!has_other_seeds && options.port != 0 && !owner.empty() && owner != own,
            "data_dir '" + options.data_dir + "' belongs to the node " + owner +
                ", but this node is " + own +
                "; restore that address, or empty the folder if it is a copy, or if the node has "
                "moved");
}

// A port that the system selects does not identify a node.
void record_owner_of_data_dir(const cluster_options& options, const logger& log) {
  const node_addresses own = addresses_of(options);
  if (options.port != 0 && recorded_addresses(options.data_dir) != own) {
    try_recording(options.data_dir, own, log);
  }
}

}  // namespace casty::cluster
