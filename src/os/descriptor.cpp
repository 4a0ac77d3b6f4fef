#include "os/descriptor.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

namespace casty::os {

descriptor::~descriptor() {
  if (number_ >= 0) {
    const int earlier_reason = errno;
    ::close(number_);
    errno = earlier_reason;
  }
}

descriptor duplicate(int original) noexcept {
  return descriptor(::fcntl(original, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
}

}  // namespace casty::os
