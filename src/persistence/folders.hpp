/// @file
/// Looks up the entries of folders, and makes them durable. Without a sync, a loss of power may
/// take a new name back.
#pragma once

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <vector>

#include "casty/core/error.hpp"
#include "os/files.hpp"

namespace casty::detail {

/// Follows links.
///
/// @throws  `casty::error` with unavailable if the lookup fails, so that nobody can tell.
[[nodiscard]] inline bool path_exists(const std::filesystem::path& path) {
  const int code = os::identity_of(path.c_str()).error_number;
  if (code != 0 && !os::proves_absence(code)) {
    throw error(errc::unavailable, path.string() + ": " + std::generic_category().message(code));
  }
  return code == 0;
}

/// Syncs the folder that contains this absolute path. Returns 0, or the error number.
[[nodiscard]] inline int sync_folder_of(const std::filesystem::path& path) noexcept {
  return os::sync_folder(path.parent_path().c_str());
}

/// Creates a folder and its missing parents.
[[nodiscard]] inline std::error_code create_durable_folder(const std::filesystem::path& path) {
  std::error_code failed;
  std::vector<std::filesystem::path> missing;
  for (auto each = std::filesystem::absolute(path, failed);
       !failed && !std::filesystem::exists(each, failed); each = each.parent_path()) {
    missing.push_back(each);
  }
  std::filesystem::create_directories(path, failed);
  for (const std::filesystem::path& each : missing) {
    // A parent that only lets this user pass cannot be synced.
    if (const int code = failed ? 0 : sync_folder_of(each); code != 0 && code != EACCES) {
      failed.assign(code, std::generic_category());
    }
  }
  return failed;
}

}  // namespace casty::detail
