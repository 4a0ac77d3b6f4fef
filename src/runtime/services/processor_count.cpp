#include "runtime/services/processor_count.hpp"

#include <sched.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <iterator>
#include <sstream>
#include <thread>
#include <vector>

namespace casty::detail {

namespace {

// cgroups(7) and proc(5) describe the files.
enum class cgroup_version : std::uint8_t { one, two };

constexpr std::int64_t no_quota = UINT32_MAX;

bool lists_cpu(const std::string& controllers) {
  return ("," + controllers + ",").find(",cpu,") != std::string::npos;
}

// A line is "NUMBER:CONTROLLERS:PATH". Version 2 lists no controllers.
std::optional<std::string> own_cgroup(const std::string& root, cgroup_version version) {
  std::ifstream file(root + "/proc/self/cgroup");
  std::string number;
  std::string controllers;
  std::string path;
  while (std::getline(file, number, ':') && std::getline(file, controllers, ':') &&
         std::getline(file, path)) {
    if (version == cgroup_version::two ? controllers.empty() : lists_cpu(controllers)) {
      return path;
    }
  }
  return std::nullopt;
}

// The kernel writes spaces and backslashes in paths as a backslash and three octal digits.
std::string unescaped_path(std::string path) {
  for (std::size_t at = path.find('\\'); at != std::string::npos && at + 3 < path.size();
       at = path.find('\\', at + 1)) {
    const int code = (path[at + 1] - '0') * 64 + (path[at + 2] - '0') * 8 + (path[at + 3] - '0');
    path.replace(at, 4, 1, static_cast<char>(code));
  }
  return path;
}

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

// `mount` is a line of mountinfo: "ID PARENT DEVICE GROUP FOLDER OPTIONS... - TYPE SOURCE OPTIONS".
// The folder shows only the groups from GROUP downwards.
std::int64_t quota_through(const std::string& root, const std::string& mount) {
  std::istringstream line(mount);
  const std::vector<std::string> words(std::istream_iterator<std::string>(line), {});
  const auto dash = std::ranges::find(words, "-");
  if (dash - words.begin() < 6 || words.end() - dash < 4 ||
      !(dash[1] == "cgroup2" || (dash[1] == "cgroup" && lists_cpu(dash[3])))) {
    return no_quota;
  }
  const cgroup_version version = dash[1] == "cgroup2" ? cgroup_version::two : cgroup_version::one;
  const std::string top = words[3] == "/" ? "" : unescaped_path(words[3]);
  const std::optional<std::string> group = own_cgroup(root, version);
  if (!group || !(*group + "/").starts_with(top + "/")) {
    return no_quota;
  }
  const std::string folder = root + unescaped_path(words[4]);
  std::int64_t smallest = quota_in(folder, version);
  for (std::string below = group->substr(top.size()); below.size() > 1;
       below.erase(below.rfind('/'))) {
    smallest = std::min(smallest, quota_in(folder + below, version));
  }
  return smallest;
}

unsigned processors_in_affinity_mask() noexcept {
  std::array<cpu_set_t, 8> mask = {};  // Linux supports up to 8,192 processors
  if (::sched_getaffinity(0, sizeof(mask), mask.data()) != 0) {
    return std::thread::hardware_concurrency();
  }
  return static_cast<unsigned>(CPU_COUNT_S(sizeof(mask), mask.data()));
}

}  // namespace

std::optional<unsigned> processor_quota(const std::string& root) {
  std::ifstream mounts(root + "/proc/self/mountinfo");
  std::int64_t smallest = no_quota;
  for (std::string mount; std::getline(mounts, mount);) {
    if (mount.find(" - cgroup") != std::string::npos) {
      smallest = std::min(smallest, quota_through(root, mount));
    }
  }
  return smallest == no_quota ? std::nullopt : std::optional(static_cast<unsigned>(smallest));
}

unsigned usable_processors(const std::string& root) {
  const unsigned allowed = std::max(processors_in_affinity_mask(), 1U);
  return std::min(allowed, processor_quota(root).value_or(allowed));
}

}  // namespace casty::detail
