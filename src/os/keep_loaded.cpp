#include "os/keep_loaded.hpp"

#include <dlfcn.h>

// Before glibc 2.34 they are in libdl, which each program with plugins has.
#ifdef __GLIBC__
#pragma weak dladdr
#pragma weak dlerror
#pragma weak dlopen
#endif

namespace casty::os {

void keep_loaded(const void* address) noexcept {
#ifdef __GLIBC__
  if (&::dladdr == nullptr || &::dlopen == nullptr) {
    return;
  }
#endif
  Dl_info binary = {};
  if (::dladdr(address, &binary) != 0 &&
      ::dlopen(binary.dli_fname, RTLD_LAZY | RTLD_NOLOAD | RTLD_NODELETE) == nullptr) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): the loader keeps this error for each thread
    (void)::dlerror();  // the address is in the executable
  }
}

}  // namespace casty::os
