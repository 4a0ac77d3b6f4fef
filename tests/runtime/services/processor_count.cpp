#include "runtime/services/processor_count.hpp"

#include <sched.h>

#include <cstddef>
#include <filesystem>
#include <optional>
#include <string>
#include <thread>

#include <doctest/doctest.h>

#include "os/forms.hpp"
#include "runtime/services/default_platform.hpp"
#include "support/folder.hpp"

namespace {

// The files of the kernel, in a temporary folder.
struct kernel_files {
  kernel_files(const std::string& groups, const std::string& mounts) {
    put("proc/self/cgroup", groups);
    put("proc/self/mountinfo", "22 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw\n" + mounts);
  }
  void put(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(folder.file(name)).parent_path());
    folder.put(folder.file(name), text);
  }
  [[nodiscard]] std::optional<unsigned> quota() const {
    return casty::detail::processor_quota(folder.file(""));
  }

  support::folder folder;
};

constexpr const char* unified_mount = "30 22 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw\n";

TEST_CASE("runtime/services/processor_count: the quota of cgroup v2 is rounded up") {
  const kernel_files files("0::/\n", unified_mount);
  const auto quota_for = [&](const std::string& text) {
    files.put("cg/cpu.max", text);
    return files.quota();
  };

  CHECK(files.quota() == std::nullopt);
  CHECK(quota_for("max 100000\n") == std::nullopt);
  CHECK(quota_for("100000 0\n") == std::nullopt);
  CHECK(quota_for("200000 100000\n") == 2U);
  CHECK(quota_for("250000 100000\n") == 3U);
  CHECK(quota_for("1000 100000\n") == 1U);
  CHECK(casty::detail::usable_processors(files.folder.file("")) == 1);
}

TEST_CASE("runtime/services/processor_count: the smallest quota of all ancestors counts") {
  const kernel_files files("0::/pods/one/app\n", unified_mount);
  files.put("cg/pods/cpu.max", "800000 100000\n");
  files.put("cg/pods/one/cpu.max", "300000 100000\n");
  files.put("cg/pods/one/app/cpu.max", "max 100000\n");
  files.put("cg/pods/other/cpu.max", "100000 100000\n");

  CHECK(files.quota() == 3U);
}

TEST_CASE("runtime/services/processor_count: cgroup v1 is read where only a subtree is mounted") {
  const kernel_files files("5:cpuset:/other\n4:cpu,cpuacct:/box\\x2d1/app\n0::/\n",
                           "31 22 0:27 / /cpuset rw - cgroup cgroup rw,cpuset\n"
                           "32 22 0:28 /box\\134x2d1 /c\\040g rw - cgroup cgroup rw,cpu,cpuacct\n"
                           "33 22 0:28 /box /unrelated rw - cgroup cgroup rw,cpu,cpuacct\n");
  for (const std::string folder : {"c g", "c g/app", "cpuset", "unrelated"}) {
    files.put(folder + "/cpu.cfs_quota_us", folder.starts_with("c g") ? "-1\n" : "50000\n");
    files.put(folder + "/cpu.cfs_period_us", "50000\n");
  }
  CHECK(files.quota() == std::nullopt);

  files.put("c g/app/cpu.cfs_quota_us", "200000\n");

  CHECK(files.quota() == 4U);
}

TEST_CASE("runtime/services/processor_count: without /proc there is no quota") {
  const support::folder empty;

  CHECK(casty::detail::processor_quota(empty.file("")) == std::nullopt);
  CHECK(casty::detail::usable_processors(empty.file("")) >= 1);
}

#if CASTY_OS_LINUX  // POSIX has no affinity
TEST_CASE("runtime/services/processor_count: the default number of workers follows the affinity") {
  unsigned workers = 0;
  std::thread([&] {
    cpu_set_t one = {};
    CPU_SET(static_cast<std::size_t>(::sched_getcpu()), &one);
    if (::sched_setaffinity(0, sizeof(one), &one) == 0) {
      workers = casty::detail::default_platform(0).workers();
    }
  }).join();

  CHECK(workers == 1);
}
#endif

}  // namespace
