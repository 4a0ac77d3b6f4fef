/// @file
/// The last boot time that a thread has read, for `tcp_transport::recent_boot_time`.
#pragma once

#include <cstdint>

#include "casty/core/duration.hpp"

namespace casty::detail {

struct boot_time_reading {
  std::int64_t coarse = 0;  // the coarse clock at that time, in nanoseconds
  duration boot_time = {};
};

// Defined in casty-core, although only casty-cluster uses it. One variable with this model puts all
// thread-local variables of its library into a small reserve of the loader. The reserve is too
// small for both libraries, so `dlopen` would fail.
__attribute__((
    tls_model("initial-exec"))) extern constinit thread_local boot_time_reading last_boot_time;

}  // namespace casty::detail
