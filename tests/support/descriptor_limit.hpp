/// @file
/// Lowers the number of files and sockets that this process can open.
#pragma once

#include <doctest/doctest.h>
#include <sys/resource.h>

namespace support {

/// The limit applies while this object exists.
class descriptor_limit {
 public:
  explicit descriptor_limit(rlim_t count) {
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &original_) == 0);
    const rlimit lowered{count, original_.rlim_max};
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &lowered) == 0);
  }
  descriptor_limit(const descriptor_limit&) = delete;
  descriptor_limit& operator=(const descriptor_limit&) = delete;
  ~descriptor_limit() { ::setrlimit(RLIMIT_NOFILE, &original_); }

 private:
  rlimit original_ = {};
};

}  // namespace support
