#include "cluster/services/node_hosting.hpp"

#include <filesystem>
#include <fstream>
#include <system_error>

#include "casty/cluster/options.hpp"
#include "casty/config/settings.hpp"
#include "casty/persistence/sqlite_journal.hpp"
#include "cluster/services/storage_place.hpp"
#ifdef CASTY_HAS_POSTGRES
#include "persistence/postgres/open_journal.hpp"
#endif

namespace casty::cluster {

namespace {

constexpr std::string_view sqlite_scheme = "sqlite:";

journal open_real(storage_engine engine, const std::string& place) {
  if (engine != storage_engine::postgres) {
    return engine == storage_engine::sqlite ? sqlite_journal(place) : in_memory_journal();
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
  if (const configuration* const config = options.config.get();
      config != nullptr && !config->cluster_places.empty()) {
    const std::string& place = config->cluster_places.begin()->second;  // FILE:LINE:COLUMN
    config_file_ = place.substr(0, place.rfind(':', place.rfind(':') - 1));
  }
  for (const char* const path : {"/proc/sys/kernel/hostname", "/proc/sys/kernel/random/boot_id"}) {
    std::string word;
    std::ifstream(path) >> word;
    machine.append(word).append(" ");
  }
}

journal node_hosting::open_checked(storage_engine engine, const std::string& place,
                                   const logger& log) const {
  std::string shown = engine == storage_engine::postgres ? uri_without_secrets(place) : place;
  bool had_file = false;
  if (engine == storage_engine::sqlite) {
    shown = std::string(sqlite_scheme) + checked_sqlite_path(place, config_file_);
    std::error_code failed;
    had_file = std::filesystem::exists(place, failed);
  }
  journal opened = open_real(engine, place);
  log.info("the node has opened its storage", {{"storage", shown}});
  const std::string former = data_dir_.empty() ? "" : exchange_recorded_storage(data_dir_, shown);
  if (former == shown && engine == storage_engine::sqlite && !had_file) {
    log.warning(
        "the file of storage is gone, while data_dir has stayed; the node begins with an empty "
        "file, and only replicas on other nodes can fill it",
        {{"storage", shown}, {"data_dir", data_dir_}});
  } else if (!former.empty() && former != shown &&
             !(had_file && is_same_sqlite_file(former, place))) {
    log.warning(
        "storage has changed, while data_dir has stayed; unless the new storage has the same data, "
        "entities may wait or begin empty; restore the former value, or move the data with casty "
        "cluster export, an empty data_dir and casty cluster import; see docs/storage.md",
        {{"storage", shown}, {"former", former}, {"data_dir", data_dir_}});
  }
  return opened;
}

journal node_hosting::opened_storage(const logger& log) {
  const std::lock_guard lock(mutex_);
  if (opened_) {
    return *opened_;
  }
  const storage_engine engine = kind_of_storage(storage);
  const std::string place =
      engine == storage_engine::sqlite ? storage.substr(sqlite_scheme.size()) : storage;
  return opened_.emplace(open_simulated ? open_simulated(engine, place)
                                        : open_checked(engine, place, log));
}

}  // namespace casty::cluster
