#include "runtime/services/processor_count.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <fstream>

#include "os/threads.hpp"
#include "runtime/services/control_groups.hpp"

namespace casty::detail {

namespace {

constexpr std::int64_t no_quota = UINT32_MAX;

// A group without a quota has "max" or -1 in its file.
std::int64_t quota_in(const std::string& folder, cgroup_version version) {
  std::int64_t quota = 0;
  std::int64_t period = 0;
  if (version == cgroup_version::two) {
    std::ifstream(folder + "/cpu.max") >> quota >> period;
  } else {
    std::ifstream(folder + "/cpu.cfs_quota_us") >> quota;
    std::ifstream(folder + "/cpu.cfs_period_us") >> period;
  }
  return quota > 0 && period > 0 ? (quota - 1) / period + 1 : no_quota;
}

}  // namespace

std::optional<unsigned> processor_quota(const std::string& root) {
  std::int64_t smallest = no_quota;
  for (const control_group& each : control_groups(root, "cpu")) {
    smallest = std::min(smallest, quota_in(each.folder, each.version));
  }
  return smallest == no_quota ? std::nullopt : std::optional(static_cast<unsigned>(smallest));
}

unsigned usable_processors(const std::string& root) {
  const unsigned allowed = std::max(os::allowed_processors(), 1U);
  return std::min(allowed, processor_quota(root).value_or(allowed));
}

}  // namespace casty::detail
