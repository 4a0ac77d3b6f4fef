#include "persistence/sqlite/read_errors.hpp"

#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <new>

#include <sqlite3.h>

#include "os/files.hpp"

namespace casty::sqlite {

namespace {

constexpr unsigned failures_of_damage = 3;

// Follows the open file of SQLite's own interface.
struct watched_file {
  sqlite3_io_methods methods = {};
  const sqlite3_io_methods* original = nullptr;
  const char* path = nullptr;  // null for a temporary file
  sqlite3_int64 failed_offset = -1;
  unsigned failures = 0;
  std::chrono::steady_clock::time_point counts_from = {};
};

constinit thread_local std::uint64_t read_failures = 0;

sqlite3_vfs& base_vfs() noexcept {
  static sqlite3_vfs* const found = ::sqlite3_vfs_find("unix-none");
  return *found;
}

std::size_t base_file_bytes() noexcept {
  constexpr std::size_t unit = alignof(watched_file);
  return (static_cast<std::size_t>(base_vfs().szOsFile) + unit - 1) / unit * unit;
}

watched_file* watch_of(sqlite3_file* file) noexcept {
  return reinterpret_cast<watched_file*>(reinterpret_cast<std::byte*>(file) + base_file_bytes());
}

// A page in the kernel's cache would prove nothing about the disk.
bool reads_first_page(const char* path) noexcept {
  return path != nullptr && os::is_first_page_readable(path);
}

int read_watched(sqlite3_file* file, void* to, int count, sqlite3_int64 offset) noexcept {
  watched_file& watch = *watch_of(file);
  const int code = watch.original->xRead(file, to, count, offset);
  if (code != SQLITE_IOERR_CORRUPTFS && code != SQLITE_IOERR_READ) {
    watch.failures = offset == watch.failed_offset ? 0 : watch.failures;
    return code;
  }
  const auto now = std::chrono::steady_clock::now();
  if (code == SQLITE_IOERR_READ || !reads_first_page(watch.path)) {
    watch.failures = 0;
  } else if (now >= watch.counts_from) {
    watch.failures = offset == watch.failed_offset ? watch.failures + 1 : 1;
    watch.failed_offset = offset;
    watch.counts_from = now + read_failure_distance.load();
  }
  if (watch.failures >= failures_of_damage) {
    return SQLITE_CORRUPT;
  }
  ++read_failures;
  return SQLITE_IOERR_READ;
}

// If SQLite cannot create a file, it tries to open it for reading, and reports only that it is
// missing. A full disk would then look like a wrong path.
void restore_cause_of_failed_creation(const char* path) noexcept {
  if (path == nullptr || errno != ENOENT) {
    return;
  }
  const int cause = os::create_private_file(path);
  if (cause == 0) {  // the error has passed meanwhile
    (void)std::remove(path);
  }
  errno = cause == 0 ? EIO : cause;
}

int open_watched(sqlite3_vfs* /*vfs*/, const char* path, sqlite3_file* file, int flags,
                 int* opened_flags) noexcept {
  const int code = base_vfs().xOpen(&base_vfs(), path, file, flags, opened_flags);
  if (code == SQLITE_OK) {
    auto* const watch = new (watch_of(file)) watched_file{*file->pMethods, file->pMethods, path};
    watch->methods.xRead = &read_watched;
    file->pMethods = &watch->methods;
  } else if ((flags & SQLITE_OPEN_CREATE) != 0) {
    restore_cause_of_failed_creation(path);
  }
  return code;
}

}  // namespace

const char* read_checking_vfs() {
  static sqlite3_vfs* const registered = [] {
    static sqlite3_vfs vfs = base_vfs();
    vfs.zName = "casty-unix";
    vfs.szOsFile = static_cast<int>(base_file_bytes() + sizeof(watched_file));
    vfs.xOpen = &open_watched;
    ::sqlite3_vfs_register(&vfs, 0);
    return &vfs;
  }();
  return registered->zName;
}

std::uint64_t failed_reads() noexcept { return read_failures; }

}  // namespace casty::sqlite
