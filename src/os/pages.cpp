#include "os/pages.hpp"

#include <sys/mman.h>
#include <unistd.h>

#include <cstring>

#include "os/forms.hpp"

namespace casty::os {

namespace {

#if CASTY_OS_LINUX
constexpr int private_pages = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE;
#else
constexpr int private_pages = MAP_PRIVATE | MAP_ANON;
#endif

}  // namespace

std::size_t page_bytes() noexcept { return static_cast<std::size_t>(::sysconf(_SC_PAGESIZE)); }

std::int64_t physical_memory_bytes() noexcept {
  const std::int64_t pages = ::sysconf(_SC_PHYS_PAGES);
  return pages > 0 ? pages * ::sysconf(_SC_PAGESIZE) : INT64_MAX;
}

void* map_pages(std::size_t bytes) noexcept {
  void* const mapped = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, private_pages, -1, 0);
  return mapped == MAP_FAILED ? nullptr : mapped;
}

void unmap_pages(void* begin, std::size_t bytes) noexcept { ::munmap(begin, bytes); }

// Outside Linux, `madvise` may leave the content. A new mapping replaces it.
void discard_pages(void* begin, std::size_t bytes) noexcept {
#if CASTY_OS_LINUX
  const bool is_discarded = ::madvise(begin, bytes, MADV_DONTNEED) == 0;
#else
  const bool is_discarded =
      ::mmap(begin, bytes, PROT_READ | PROT_WRITE, private_pages | MAP_FIXED, -1, 0) != MAP_FAILED;
#endif
  if (!is_discarded) {  // for example, the program has locked its memory
    std::memset(begin, 0, bytes);
  }
}

}  // namespace casty::os
