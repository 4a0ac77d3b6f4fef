#include "cluster/services/node_hosting.hpp"

#include <filesystem>
#include <system_error>

#include "casty/cluster/options.hpp"
#include "casty/config/settings.hpp"
#include "cluster/services/storage_place.hpp"
#include "core/reject_if.hpp"
#include "os/process.hpp"
#include "persistence/sqlite/node_storage.hpp"
#ifdef CASTY_HAS_POSTGRES
#include "persistence/postgres/open_journal.hpp"
#endif

namespace casty::cluster {

namespace {

constexpr std::string_view sqlite_scheme = "sqlite:";

journal open_real(storage_engine engine, const std::string& place, const logger& log) {
  if (engine == storage_engine::sqlite) {
    check_folder_of_storage(place);
    return sqlite::open_storage(place, log);
  }
  if (engine != storage_engine::postgres) {
    return in_memory_journal();
  }
#ifdef CASTY_HAS_POSTGRES
  return postgres::open_storage(place);
#else
  throw error(errc::bad_argument,
              "this casty was built without PostgreSQL; install libpq, and build it again");
#endif
}

// Two paths are one storage if they lead to the same file, or if that file was moved.
bool is_same_sqlite_file(const std::string& former, const std::string& path) {
  if (!former.starts_with(sqlite_scheme)) {
    return false;
  }
  const std::string former_path = former.substr(sqlite_scheme.size());
  std::error_code failed;
  return !std::filesystem::exists(former_path, failed) ||
         std::filesystem::equivalent(former_path, path, failed);
}

}  // namespace

// Other libraries read "sqlite://events.db" as a relative path, and SQLite as an absolute one.
storage_engine kind_of_storage(std::string_view storage) {
  if (storage == "memory") {
    return storage_engine::memory;
  }
  if (storage.starts_with("postgresql://") || storage.starts_with("postgres://")) {
    return storage_engine::postgres;
  }
  if (storage.starts_with(sqlite_scheme) && storage != sqlite_scheme &&
      !storage.starts_with("sqlite://") && !storage.starts_with("sqlite::")) {
    return storage_engine::sqlite;
  }
  throw error(errc::bad_argument,
              std::string(storage.empty() ? "the node has no storage" : "storage is invalid") +
                  "; set cluster_options::storage, or storage in [cluster], to "
                  R"("sqlite:data/events.db", "postgresql://HOST/DATABASE", or "memory")");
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

journal node_hosting::open_checked(storage_engine engine, const std::string& place,
                                   const logger& log, bool starts_empty) const {
  std::string shown = engine == storage_engine::postgres ? uri_without_secrets(place) : place;
  std::string file;
  bool had_file = false;
  if (engine == storage_engine::sqlite) {
    file = checked_sqlite_path(place, config_file_);
    shown = std::string(sqlite_scheme) + file;
    std::error_code failed;
    had_file = std::filesystem::exists(place, failed);
  }
  const std::string former = data_dir_.empty() ? "" : recorded_storage(data_dir_);
  const bool is_gone = former == shown && engine == storage_engine::sqlite && !had_file;
  // A default `data_dir` may have been copied together with its file.
  const bool has_same_file =
      had_file && !former.empty() &&
      (data_dir_ == default_data_dir_of(file) || is_same_sqlite_file(former, place));
  const bool has_changed = !former.empty() && former != shown && !has_same_file;
  // Replicas can fill a file that is gone.
  reject_if(is_gone && !has_seeds_, "the file of " + shown +
                                        " is gone; restore it, or delete the data_dir '" +
                                        data_dir_ + "' to begin empty");
  reject_if(has_changed && !starts_empty,
            "storage has changed from " + former + " to " + shown +
                "; restore the former value, or move the data with casty cluster export and "
                "import; if the new storage has the data, delete storage.txt in the data_dir '" +
                data_dir_ + "'; to begin empty, empty that folder on all nodes");
  const std::string& resolved = file.empty() ? place : file;
  journal opened = open_real(engine, resolved, log);
  log.info("the node has opened its storage", {{"storage", shown}});
  findings->watch(engine, resolved, log);
  if (!data_dir_.empty() && former != shown) {
    record_storage(data_dir_, shown);
  }
  if (is_gone) {
    log.warning(
        "the file of storage is gone, while data_dir has stayed; the node begins with an empty "
        "file, and only replicas on other nodes can fill it",
        {{"storage", shown}, {"data_dir", data_dir_}});
  }
  return opened;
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
                                        : open_checked(engine, place, log, starts_empty));
}

}  // namespace casty::cluster
