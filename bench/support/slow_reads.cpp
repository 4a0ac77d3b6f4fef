#include "support/slow_reads.hpp"

#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstddef>
#include <system_error>
#include <thread>
#include <vector>

namespace bench {

namespace {

constexpr std::size_t page_bytes = 4096;

struct slow_file {
  dev_t device = 0;
  ino_t inode = 0;
  std::chrono::microseconds delay = {};
  std::vector<std::atomic<bool>> is_cached;  // by page
  std::atomic<std::uint64_t> delayed = 0;
};

slow_file modelled;

bool is_modelled(int descriptor) noexcept {
  struct stat status = {};
  return ::fstat(descriptor, &status) == 0 && status.st_dev == modelled.device &&
         status.st_ino == modelled.inode;
}

void wait_for_pages(int descriptor, std::size_t offset, std::size_t bytes) {
  for (std::size_t page = offset / page_bytes;
       page < modelled.is_cached.size() && page * page_bytes < offset + bytes; ++page) {
    if (!modelled.is_cached[page] && is_modelled(descriptor)) {
      std::this_thread::sleep_for(modelled.delay);
      modelled.is_cached[page] = true;
      ++modelled.delayed;
    }
  }
}

}  // namespace

void slow_down_reads(const std::string& path, std::chrono::microseconds delay) {
  struct stat status = {};
  if (::stat(path.c_str(), &status) != 0) {
    throw std::system_error(errno, std::generic_category(), path);
  }
  modelled.device = status.st_dev;
  modelled.inode = status.st_ino;
  modelled.delay = delay;
  modelled.is_cached = std::vector<std::atomic<bool>>(status.st_size / page_bytes);
}

std::uint64_t slow_reads() noexcept { return modelled.delayed; }

}  // namespace bench

// Replaces the function of the C library. SQLite's own hook, xSetSystemCall, would not reach a copy
// of SQLite that is linked into casty-core.
extern "C" ssize_t pread64(int descriptor, void* to, std::size_t bytes, off64_t offset) {
  bench::wait_for_pages(descriptor, offset, bytes);
  const iovec buffer{to, bytes};
  return ::preadv64(descriptor, &buffer, 1, offset);
}
