/// @file
/// Lets SQLite's writes to real files fail.
#pragma once

#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstddef>

#include <sqlite3.h>

namespace support {

/// Create it before a file is opened, because the threads of journals read SQLite's table of calls.
class failing_writes {
 public:
  failing_writes() { replace_calls(reinterpret_cast<sqlite3_syscall_ptr>(&write)); }
  failing_writes(const failing_writes&) = delete;
  failing_writes& operator=(const failing_writes&) = delete;
  ~failing_writes() {
    end();
    replace_calls(nullptr);
  }

  static void begin(int error_number) { cause = error_number; }
  static void end() { cause = 0; }
  /// The number of failed writes so far.
  [[nodiscard]] static int count() { return failures; }

 private:
  static ssize_t write(int descriptor, const void* from, std::size_t count, off_t offset) {
    if (const int error_number = cause; error_number != 0) {
      ++failures;
      errno = error_number;
      return -1;
    }
    return ::pwrite(descriptor, from, count, offset);
  }
  static void replace_calls(sqlite3_syscall_ptr call) {
    sqlite3_vfs* const vfs = ::sqlite3_vfs_find("unix-none");
    for (const char* const name : {"pwrite", "pwrite64"}) {
      vfs->xSetSystemCall(vfs, name, call);
    }
  }

  static inline std::atomic<int> cause = 0;
  static inline std::atomic<int> failures = 0;
};

}  // namespace support
