#include "os/process.hpp"

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <random>
#include <system_error>

#include "os/forms.hpp"

namespace casty::os {

namespace {

// Not a static variable of the function: a child of `fork` cannot finish its initialization.
constinit std::atomic<std::uint64_t> chosen_identity = 0;

// Empty on systems without /proc.
std::string kernel_setting(const std::string& name) {
  std::string word;
  if (uses_calls_of_linux) {
    std::ifstream("/proc/sys/kernel/" + name) >> word;
  }
  return word;
}

}  // namespace

process_id this_process() noexcept { return ::getpid(); }

user_id this_user() noexcept { return ::geteuid(); }

std::size_t descriptors_max() noexcept {
  rlimit limit = {};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : SIZE_MAX;
}

void call_around_fork(const fork_handlers& handlers) noexcept {
  ::pthread_atfork(handlers.before_fork, handlers.in_parent, handlers.in_child);
}

std::uint64_t random_identity() {
  if (chosen_identity.load() == 0) {
    std::random_device source;
    const std::uint64_t high = source();
    std::uint64_t unchosen = 0;
    chosen_identity.compare_exchange_strong(unchosen, (high << 32U) | source() | 1U);
  }
  return chosen_identity.load();
}

std::string machine_identity() {
  const std::string boot = kernel_setting("random/boot_id");
  return kernel_setting("hostname") + ' ' +
         (boot.empty() ? std::to_string(random_identity()) : boot) + ' ';
}

std::string root_folder_of(process_id process) {
  const std::string root = "/proc/" + std::to_string(process) + "/root";
  std::error_code unreadable;
  return uses_calls_of_linux && std::filesystem::is_directory(root, unreadable) ? root : "";
}

std::string working_folder_of(process_id process) {
  if (!uses_calls_of_linux) {
    return {};
  }
  std::error_code unknown;
  return std::filesystem::read_symlink("/proc/" + std::to_string(process) + "/cwd", unknown);
}

}  // namespace casty::os
