#include "runtime/services/control_groups.hpp"

#include <cstdint>
#include <filesystem>
#include <string>

#include <doctest/doctest.h>

#include "support/folder.hpp"

namespace control_groups_tests {
namespace {

struct kernel_folder {
  void put(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(folder.file(name)).parent_path());
    folder.put(folder.file(name), text);
  }
  [[nodiscard]] std::int64_t memory() const {
    return casty::detail::usable_memory(folder.file(""));
  }

  support::folder folder;
};

TEST_CASE("runtime/services/control_groups: the smallest memory limit of all ancestors counts") {
  const kernel_folder files;
  const std::int64_t machine = files.memory();
  files.put("proc/self/cgroup", "0::/pod/app\n");
  files.put("proc/self/mountinfo", "30 22 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw\n");
  files.put("cg/pod/app/memory.max", "max\n");
  CHECK(files.memory() == machine);

  files.put("cg/memory.max", "9000000\n");
  files.put("cg/pod/memory.max", "8000000\n");
  files.put("cg/other/memory.max", "1000000\n");

  CHECK(files.memory() == 8'000'000);
}

TEST_CASE("runtime/services/control_groups: a limit of cgroup v1 counts if the machine has more") {
  const kernel_folder files;
  const std::int64_t machine = files.memory();
  files.put("proc/self/cgroup", "5:cpu:/other\n4:memory:/app\n");
  files.put("proc/self/mountinfo", "31 22 0:27 / /memory rw - cgroup cgroup rw,memory\n");
  files.put("memory/app/memory.limit_in_bytes", "9223372036854771712\n");
  CHECK(files.memory() == machine);

  files.put("memory/app/memory.limit_in_bytes", "8000000\n");

  CHECK(files.memory() == 8'000'000);
}

}  // namespace
}  // namespace control_groups_tests
