// cgroups(7) and proc(5) describe the files.
#include "runtime/services/control_groups.hpp"
#include "os/pages.hpp"

#include <algorithm>
#include <cstddef>
#include <fstream>
#include <iterator>
#include <optional>
#include <sstream>

namespace casty::detail {

namespace {

bool lists_controller(const std::string& controllers, const std::string& controller) {
  return ("," + controllers + ",").find("," + controller + ",") != std::string::npos;
}

// A line is "NUMBER:CONTROLLERS:PATH". Version 2 lists no controllers.
std::optional<std::string> own_cgroup(const std::string& root, cgroup_version version,
                                      const std::string& controller) {
  std::ifstream file(root + "/proc/self/cgroup");
  std::string number;
  std::string controllers;
  std::string path;
  while (std::getline(file, number, ':') && std::getline(file, controllers, ':') &&
         std::getline(file, path)) {
    if (version == cgroup_version::two ? controllers.empty()
                                       : lists_controller(controllers, controller)) {
      return path;
    }
  }
  return std::nullopt;
}

// The kernel writes spaces and backslashes in paths as a backslash and three octal digits.
std::string unescaped_path(std::string path) {
  for (std::size_t at = path.find('\\'); at != std::string::npos && at + 3 < path.size();
       at = path.find('\\', at + 1)) {
    const int code =
        ((path[at + 1] - '0') * 64) + ((path[at + 2] - '0') * 8) + (path[at + 3] - '0');
    path.replace(at, 4, 1, static_cast<char>(code));
  }
  return path;
}

// `mount` is a line of mountinfo: "ID PARENT DEVICE GROUP FOLDER OPTIONS... - TYPE SOURCE OPTIONS".
// The folder shows only the groups from GROUP downwards.
void add_mounted_groups(std::vector<control_group>& to, const std::string& root,
                        const std::string& mount, const std::string& controller) {
  std::istringstream line(mount);
  const std::vector<std::string> words(std::istream_iterator<std::string>(line), {});
  const auto dash = std::ranges::find(words, "-");
  if (dash - words.begin() < 6 || words.end() - dash < 4) {
    return;
  }
  const cgroup_version version = dash[1] == "cgroup2" ? cgroup_version::two : cgroup_version::one;
  if (version == cgroup_version::one &&
      (dash[1] != "cgroup" || !lists_controller(dash[3], controller))) {
    return;
  }
  const std::string top = words[3] == "/" ? "" : unescaped_path(words[3]);
  const std::optional<std::string> group = own_cgroup(root, version, controller);
  if (!group || !(*group + "/").starts_with(top + "/")) {
    return;
  }
  const std::string folder = root + unescaped_path(words[4]);
  to.push_back({folder, version});
  for (std::string below = group->substr(top.size()); below.size() > 1;
       below.erase(below.rfind('/'))) {
    to.push_back({folder + below, version});
  }
}

}  // namespace

std::vector<control_group> control_groups(const std::string& root, const std::string& controller) {
  std::vector<control_group> groups;
  std::ifstream mounts(root + "/proc/self/mountinfo");
  for (std::string mount; std::getline(mounts, mount);) {
    if (mount.find(" - cgroup") != std::string::npos) {
      add_mounted_groups(groups, root, mount, controller);
    }
  }
  return groups;
}

// A group without a limit has "max" or a huge number in its file.
std::int64_t usable_memory(const std::string& root) {
  std::int64_t smallest = os::physical_memory_bytes();
  for (const control_group& each : control_groups(root, "memory")) {
    const char* const file =
        each.version == cgroup_version::two ? "/memory.max" : "/memory.limit_in_bytes";
    std::int64_t limit = 0;
    std::ifstream(each.folder + file) >> limit;
    if (limit > 0) {
      smallest = std::min(smallest, limit);
    }
  }
  return smallest;
}

}  // namespace casty::detail
