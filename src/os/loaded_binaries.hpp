/// @file
/// Lists the executable of this process, and its shared libraries.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace casty::os {

struct loaded_binary {
  std::string path;
  std::uint64_t hash = 0;
  std::vector<std::string> needed = {};  // the file names of the libraries that it is linked with
};

struct binary_hashing {
  /// The other binaries get the hash 0.
  bool (*is_wanted)(std::string_view path);
  std::uint64_t (*hash_build_id)(std::string_view id);
};

/// Grows whenever the process loads or unloads a library. Nothing if casty cannot list the binaries
/// on this system.
[[nodiscard]] std::optional<std::uint64_t> count_loader_changes() noexcept;

/// Both functions take a lock of the loader, which would stay locked in a child of `fork`.
[[nodiscard]] std::vector<loaded_binary> list_loaded_binaries(const binary_hashing& hashing);

}  // namespace casty::os
