#include "cluster/services/storage_findings.hpp"

#include <algorithm>

namespace casty::cluster {

namespace {

// A disk is nearly full below both limits.
constexpr std::uint64_t low_space_percent = 5;
constexpr std::uint64_t low_space_bytes = std::uint64_t{5} << 30U;

}  // namespace

void storage_findings::watch_file(const std::string& file, const logger& log) {
  {
    const std::lock_guard lock(mutex_);
    file_ = file;
  }
  note_space(os::space_at(file), log);
}

void storage_findings::note_asynchronous_standby(const logger& log) {
  log.warning(
      "the database has a standby, but commits do not wait for one, so a failover loses "
      "acknowledged events; set synchronous_standby_names, and synchronous_commit = on");
  const std::lock_guard lock(mutex_);
  has_asynchronous_standby_ = true;
}

std::string storage_findings::file() const {
  const std::lock_guard lock(mutex_);
  return file_;
}

void storage_findings::note_space(const std::optional<os::disk_space>& space, const logger& log) {
  if (!space) {
    return;
  }
  const bool is_low =
      space->available < std::min(low_space_bytes, space->capacity / 100 * low_space_percent);
  const std::uint64_t free_mib = space->available >> 20U;
  std::unique_lock lock(mutex_);
  const std::string file = file_;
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
