#include "cluster/services/node_hosting.hpp"

#include <filesystem>
#include <system_error>

#include "casty/cluster/options.hpp"
#include "casty/config/settings.hpp"
#include "cluster/services/storage_opening.hpp"
#include "os/process.hpp"

namespace casty::cluster {

namespace {

constexpr std::string_view sqlite_scheme = "sqlite:";

}  // namespace

// Other libraries read "sqlite://events.db" as a relative path, and SQLite as an absolute one.
storage_engine kind_of_storage(std::string_view storage) {
  if (storage == "memory") {
    return storage_engine::memory;
  }
  // libpq knows a connection string by these beginnings, or by an equals sign.
  if (storage.starts_with("postgresql://") || storage.starts_with("postgres://") ||
      (!storage.starts_with(sqlite_scheme) && storage.find('=') != std::string_view::npos)) {
    return storage_engine::postgres;
  }
  if (storage.starts_with(sqlite_scheme) && storage != sqlite_scheme &&
      !storage.starts_with("sqlite://") && !storage.starts_with("sqlite::")) {
    return storage_engine::sqlite;
  }
  throw error(errc::bad_argument,
              std::string(storage.empty() ? "the node has no storage" : "storage is invalid") +
                  "; set cluster_options::storage, or storage in [cluster], to "
                  R"("sqlite:data/events.db", "postgresql://HOST/DATABASE", )"
                  R"("host=HOST dbname=DATABASE", or "memory")");
}

std::string sqlite_path_of(std::string_view storage) {
  return std::string(storage.starts_with(sqlite_scheme) ? storage.substr(sqlite_scheme.size())
                                                        : "");
}

void node_hosting::run_start_checks() {
  for (const std::function<void()>& each : start_checks_.get()) {
    each();
  }
  start_checks_.change([](auto& checks) { checks.clear(); });
}

std::vector<wire::detail::named_value> node_hosting::names_for(const std::string& type) const {
  std::vector<wire::detail::named_value> found;
  for (const auto& [hosted, own] : names.get()) {
    found.insert(hosted == type ? found.begin() : found.end(), own->begin(), own->end());
  }
  return found;
}

void node_hosting::configure(const cluster_options& options, bool is_real) {
  storage = options.storage;
  version = options.version;
  if (!is_real) {
    return;
  }
  data_dir_ = options.data_dir;
  std::error_code unknown;
  start_folder_ = std::filesystem::current_path(unknown).string();
  has_seeds_ = !options.seed_nodes.empty();
  if (const configuration* const config = options.config.get();
      config != nullptr && !config->cluster_places.empty()) {
    const std::string& place = config->cluster_places.begin()->second;  // FILE:LINE:COLUMN
    config_file_ = place.substr(0, place.rfind(':', place.rfind(':') - 1));
  }
  machine = os::machine_identity();
}

journal node_hosting::opened_storage(const logger& log, bool starts_empty) {
  const std::lock_guard lock(mutex_);
  if (opened_) {
    return *opened_;
  }
  const storage_engine engine = kind_of_storage(storage);
  std::string place =
      engine == storage_engine::sqlite ? storage.substr(sqlite_scheme.size()) : storage;
  // The checks for mistakes in a path need it as it was written.
  if (std::error_code unknown; engine == storage_engine::sqlite && !start_folder_.empty() &&
                               std::filesystem::current_path(unknown) != start_folder_) {
    place = (std::filesystem::path(start_folder_) / place).string();
  }
  return opened_.emplace(open_simulated ? open_simulated(engine, place)
                                        : open_real_storage({engine, place, data_dir_, config_file_,
                                                             has_seeds_, starts_empty},
                                                            *findings, log));
}

}  // namespace casty::cluster
