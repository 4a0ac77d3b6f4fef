// Preloaded, this library gives each new thread a stack of 512 KiB, as macOS does.

#include <cstddef>
#include <cstdlib>

#include <pthread.h>

namespace {

[[gnu::constructor]] void limit_stacks_of_threads() {
  constexpr std::size_t stack_bytes = std::size_t{512} << 10U;
  pthread_attr_t attributes;
  if (::pthread_attr_init(&attributes) != 0 ||
      ::pthread_attr_setstacksize(&attributes, stack_bytes) != 0 ||
      ::pthread_setattr_default_np(&attributes) != 0) {
    std::abort();
  }
  ::pthread_attr_destroy(&attributes);
}

}  // namespace
