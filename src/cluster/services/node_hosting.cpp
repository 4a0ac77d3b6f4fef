#include "cluster/services/node_hosting.hpp"

#include "casty/persistence/sqlite_journal.hpp"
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

journal node_hosting::opened_storage() {
  const std::lock_guard lock(mutex_);
  if (opened_) {
    return *opened_;
  }
  const storage_engine engine = kind_of_storage(storage);
  const std::string place =
      engine == storage_engine::sqlite ? storage.substr(sqlite_scheme.size()) : storage;
  return opened_.emplace(open_simulated ? open_simulated(engine, place) : open_real(engine, place));
}

}  // namespace casty::cluster
