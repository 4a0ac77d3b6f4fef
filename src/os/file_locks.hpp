/// @file
/// Locks of files and folders. No function waits.
///
/// A lock belongs to the open file, and not to the process. So it also conflicts with the other
/// locks of this process, it stays when the process closes another descriptor of the file, and a
/// child of `fork` shares it.
#pragma once

#include <cstdint>

#include "os/descriptor.hpp"

namespace casty::os {

enum class lock_mode : std::uint8_t { shared, exclusive, released };

/// The default is the whole file.
struct byte_range {
  std::int64_t first = 0;
  std::int64_t count = 0;
};

/// Like SQLite, it avoids the numbers of closed standard streams: their output would go to the
/// file.
[[nodiscard]] descriptor open_for_lock(const char* path, lock_mode mode) noexcept;
/// Returns EAGAIN if another lock is in the way. That may be a POSIX lock, as SQLite uses them.
[[nodiscard]] int set_lock(const descriptor& file, lock_mode mode, byte_range range = {}) noexcept;

[[nodiscard]] descriptor open_folder(const char* path) noexcept;
/// Returns EAGAIN if another lock is in the way.
[[nodiscard]] int set_folder_lock(const descriptor& folder, lock_mode mode) noexcept;

}  // namespace casty::os
