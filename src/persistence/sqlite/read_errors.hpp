/// @file
/// An operating system interface for SQLite that tells a failed read from a damaged file.
///
/// SQLite reports EIO as "database disk image is malformed". But a volume that has lost its path
/// fails all reads for a while, and has intact data afterwards.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

namespace casty::sqlite {

/// The name of the interface, which is "unix-none" with another `xRead`. A failed read is an I/O
/// error. It counts as damage only at the third failure of a page, if the failures are 5 s apart,
/// and if the disk could read the beginning of the file each time.
[[nodiscard]] const char* read_checking_vfs();

/// Those 5 s. Tests shorten them.
inline std::atomic<std::chrono::seconds> read_failure_distance = std::chrono::seconds(5);

/// The number of I/O errors of reads on this thread. SQLite's checks list them as damage.
[[nodiscard]] std::uint64_t failed_reads() noexcept;

}  // namespace casty::sqlite
