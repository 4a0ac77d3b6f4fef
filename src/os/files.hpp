/// @file
/// Syncs, private files and the identity of a file, which `std::filesystem` lacks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "os/descriptor.hpp"
#include "os/process.hpp"

namespace casty::os {

/// While it exists, this thread serves the network or routes messages, so it must not wait for a
/// file. Only builds with assertions check that.
class file_ban {
 public:
#ifdef NDEBUG
  file_ban() noexcept {}  // NOLINT(modernize-use-equals-default): then it would count as unused
#else
  file_ban() noexcept;
  ~file_ban();
#endif
  file_ban(const file_ban&) = delete;
  file_ban& operator=(const file_ban&) = delete;
};
/// Precedes each use of a file. The functions of this header call it themselves.
#ifdef NDEBUG
inline void assert_may_wait_for_files() noexcept {}
#else
void assert_may_wait_for_files() noexcept;
#endif

/// Only two errors of a lookup prove that a name does not exist. After any other, nobody can tell.
[[nodiscard]] bool proves_absence(int error_number) noexcept;

struct file_identity {
  std::uint64_t device = 0;
  std::uint64_t inode = 0;  // 0 if there is no file
  int error_number = 0;     // why there is no inode

  friend bool operator==(const file_identity&, const file_identity&) = default;
};
[[nodiscard]] file_identity identity_of(const char* path) noexcept;
[[nodiscard]] file_identity identity_of_open_file(int file) noexcept;

/// Tells whether a file has changed, without reading it.
struct file_stamp {
  file_identity identity = {};
  std::int64_t size = -1;
  std::int64_t seconds = 0;
  std::int64_t nanoseconds = 0;

  friend bool operator==(const file_stamp&, const file_stamp&) = default;
};
[[nodiscard]] file_stamp stamp_of(const std::string& path) noexcept;

struct disk_space {
  std::uint64_t capacity = 0;
  std::uint64_t available = 0;
};
/// Of the file system with this path. Empty if it cannot be examined.
[[nodiscard]] std::optional<disk_space> space_at(const std::string& path);

[[nodiscard]] bool may_write(const std::string& path) noexcept;
/// Reads the first page of a file from the disk itself, and not from the kernel's cache.
[[nodiscard]] bool is_first_page_readable(const char* path) noexcept;

/// Makes the content of a file durable. That includes the cache of the drive.
[[nodiscard]] int sync_file(const descriptor& file) noexcept;
/// Makes the names in a folder durable.
[[nodiscard]] int sync_folder(const char* path) noexcept;
/// Makes everything on the file system of this file durable.
[[nodiscard]] int sync_file_system(const descriptor& file) noexcept;

/// Creates an empty file that only this user can open, unless the name is taken.
[[nodiscard]] int create_private_file(const char* path) noexcept;
/// The same, but for a link to a missing file, it creates that file.
[[nodiscard]] int create_private_target(const char* path) noexcept;
/// Like `create_private_file`. It replaces the "XXXXXX" at the end of `path`, so that the name is
/// new.
[[nodiscard]] descriptor create_unique_file(std::string& path) noexcept;
[[nodiscard]] int create_unique_folder(std::string& path) noexcept;
/// Also returns 0 if the name is taken. So `is_private_folder` must follow.
[[nodiscard]] int create_private_folder(const std::string& path) noexcept;
/// True for a folder, and not a link, that belongs to this user and that nobody else can open.
[[nodiscard]] bool is_private_folder(const std::string& path) noexcept;
/// It follows links. Empty if the path cannot be examined.
[[nodiscard]] std::optional<user_id> owner_of(const char* path) noexcept;
/// The same for a link itself.
[[nodiscard]] std::optional<user_id> owner_of_name(const char* path) noexcept;

/// Gives a file the name `to`, and fails with EEXIST if that is taken. `from` may remain as a
/// second name. Returns ENOTSUP if the file system cannot do that in one step.
[[nodiscard]] int rename_to_unused(const std::string& from, const std::string& to) noexcept;

/// A folder whose `path` stays valid if the path under which it was opened depends on a process
/// that ends.
struct held_folder {
  descriptor handle;
  std::string path;
};
[[nodiscard]] held_folder hold_folder(const std::string& path);

}  // namespace casty::os
