#include "cluster/services/storage_findings.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "cluster/services/node_hosting.hpp"
#ifdef CASTY_HAS_POSTGRES
#include "persistence/postgres/open_journal.hpp"
#endif

namespace casty::cluster {

namespace {

// A disk is nearly full below both limits.
constexpr std::uintmax_t low_space_percent = 5;
constexpr std::uintmax_t low_space_bytes = std::uintmax_t{5} << 30U;

}  // namespace

void storage_findings::watch(storage_engine engine, const std::string& place, const logger& log) {
  bool is_asynchronous = false;
#ifdef CASTY_HAS_POSTGRES
  is_asynchronous =
      engine == storage_engine::postgres && postgres::has_only_asynchronous_standbys(place);
#endif
  if (is_asynchronous) {
    log.warning(
        "the database has a standby, but commits do not wait for one, so a failover loses "
        "acknowledged events; set synchronous_standby_names, and synchronous_commit = on");
  }
  {
    const std::lock_guard lock(mutex_);
    std::error_code failed;
    file_ =
        engine == storage_engine::sqlite ? std::filesystem::absolute(place, failed).string() : "";
    has_asynchronous_standby_ = is_asynchronous;
  }
  check_disk(log);
}

void storage_findings::check_disk(const logger& log) {
  std::unique_lock lock(mutex_);
  const std::string file = file_;
  std::error_code failed;
  const auto space =
      file.empty() ? std::filesystem::space_info{} : std::filesystem::space(file, failed);
  const bool is_low = !failed && space.available < std::min(low_space_bytes, space.capacity / 100 *
                                                                                 low_space_percent);
  const std::uint64_t free_mib = space.available >> 20U;
  const bool was_low = !low_space_.empty();
  low_space_ = is_low ? "The disk of " + file + " has only " + std::to_string(free_mib) +
                            " MiB left. Enlarge it, or let entities delete old events."
                      : "";
  lock.unlock();
  if (is_low && !was_low) {
    log.warning("the disk of the storage is nearly full", {{"file", file}, {"free_mib", free_mib}});
  }
}

void storage_findings::add_findings(std::vector<observe::finding>& to) {
  const std::lock_guard lock(mutex_);
  if (!low_space_.empty()) {
    to.push_back({"low_disk_space", low_space_});
  }
  if (has_asynchronous_standby_) {
    to.push_back({"asynchronous_standby",
                  "When this node started, the database had only asynchronous standbys. A failover "
                  "to one of them loses acknowledged events.",
                  false});
  }
}

}  // namespace casty::cluster
