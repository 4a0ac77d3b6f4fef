#include "persistence/entities/loaded_code.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "casty/wire/codec.hpp"
#include "core/fork_locks.hpp"
#include "os/process.hpp"

namespace casty::detail {

namespace {

// The beginnings of file names.
constexpr auto platform_libraries = std::to_array<std::string_view>(
    {// the kernel and the C runtime
     "linux-vdso", "linux-gate", "ld-linux", "ld-musl", "ld64.so", "libc.so", "libc.musl",
     "libm.so", "libmvec.so", "libdl.so", "libpthread.so", "librt.so", "libresolv.so", "libnss_",
     "libutil.so", "libanl.so",
     // the C++ runtimes
     "libstdc++.so", "libc++.so", "libc++abi.so", "libgcc_s.so", "libatomic.so", "libunwind.so",
     // the dependencies of casty
     "libsqlite3.so", "libpq.so", "libssl.so", "libcrypto.so", "libspdlog.so", "libfmt.so",
     "libtomlplusplus.so"});
// These libraries load modules at run time, from such folders.
constexpr auto platform_module_folders = std::to_array<std::string_view>(
    {"/gconv/", "/ossl-modules/", "/engines-3/", "/krb5/plugins/", "/sasl2/"});

std::string_view file_name_of_binary(std::string_view path) noexcept {
  return path.substr(path.rfind('/') + 1);
}

bool is_of_platform(std::string_view path) noexcept {
  const auto is_library = [name = file_name_of_binary(path)](std::string_view beginning) {
    return name.starts_with(beginning);
  };
  const auto is_module = [path](std::string_view folder) {
    return path.find(folder) != std::string_view::npos;
  };
  return std::ranges::any_of(platform_libraries, is_library) ||
         std::ranges::any_of(platform_module_folders, is_module);
}

// Adds the libraries that the chosen binaries need, directly or not. It adds none of the platform.
std::vector<bool> with_needed_libraries(std::span<const loaded_binary> binaries,
                                        std::vector<bool> is_chosen) {
  std::vector<std::size_t> open;
  for (std::size_t at = 0; at < binaries.size(); ++at) {
    if (is_chosen[at]) {
      open.push_back(at);
    }
  }
  while (!open.empty()) {
    const std::vector<std::string>& needed = binaries[open.back()].needed;
    open.pop_back();
    for (std::size_t at = 0; at < binaries.size(); ++at) {
      if (!is_chosen[at] &&
          std::ranges::find(needed, file_name_of_binary(binaries[at].path)) != needed.end() &&
          !is_of_platform(binaries[at].path)) {
        is_chosen[at] = true;
        open.push_back(at);
      }
    }
  }
  return is_chosen;
}

// It also covers the loader, whose own lock would stay locked in a child of `fork`.
constinit std::mutex loaded_code_mutex;

[[gnu::constructor]] void hold_loaded_code_during_fork() { hold_during_fork(loaded_code_mutex); }

}  // namespace

// A library that both the program and the platform need counts, whether or not the platform has
// loaded its part yet.
std::uint64_t hash_of_program(std::span<const loaded_binary> binaries) {
  std::vector<bool> is_platform;
  for (const loaded_binary& each : binaries) {
    is_platform.push_back(is_of_platform(each.path));
  }
  std::vector<bool> is_own = with_needed_libraries(binaries, is_platform);
  is_own.flip();
  const std::vector<bool> counts = with_needed_libraries(binaries, is_own);
  std::uint64_t hash = 0;
  for (std::size_t at = 0; at < binaries.size(); ++at) {
    hash += counts[at] ? binaries[at].hash : 0;
  }
  return hash;
}

// Each call of `stored_in` needs the hash, and a binary without a build id takes long to read.
std::uint64_t hash_of_loaded_code() {
  static std::optional<std::uint64_t> hashed_at;
  static std::uint64_t hash = 0;
  const std::lock_guard lock(loaded_code_mutex);
  const std::optional<std::uint64_t> changes = os::count_loader_changes();
  if (!changes) {
    return os::random_identity();
  }
  if (hashed_at != changes) {
    hash = hash_of_program(os::list_loaded_binaries(
        {.is_wanted = [](std::string_view path) { return !is_of_platform(path); },
         .hash_build_id = [](std::string_view id) { return wire::fingerprint_of_text(id); }}));
    hashed_at = changes;
  }
  return hash;
}

}  // namespace casty::detail
