/// @file
/// Lets each start of a thread in this process fail.
#pragma once

#include <cstddef>

#include <doctest/doctest.h>
#include <pthread.h>

namespace support {

/// While this object exists, the default stack is larger than the address space. Unlike
/// `RLIMIT_NPROC`, that also works for root.
class thread_shortage {
 public:
  thread_shortage() {
    REQUIRE(::pthread_getattr_default_np(&defaults_) == 0);
    REQUIRE(::pthread_attr_getstacksize(&defaults_, &usual_bytes_) == 0);
    REQUIRE(set_stack_size(std::size_t{1} << 60U));
  }
  thread_shortage(const thread_shortage&) = delete;
  thread_shortage& operator=(const thread_shortage&) = delete;
  ~thread_shortage() {
    set_stack_size(usual_bytes_);
    ::pthread_attr_destroy(&defaults_);
  }

 private:
  bool set_stack_size(std::size_t bytes) noexcept {
    return ::pthread_attr_setstacksize(&defaults_, bytes) == 0 &&
           ::pthread_setattr_default_np(&defaults_) == 0;
  }

  pthread_attr_t defaults_ = {};
  std::size_t usual_bytes_ = 0;
};

}  // namespace support
