#include "os/boot_time.hpp"

#include <cstdint>
#include <ctime>

#include "os/forms.hpp"

namespace casty::os {

namespace {

#ifdef __APPLE__
// According to clock_gettime(3), this one continues while the system is asleep.
constexpr clockid_t clock_with_sleep = CLOCK_MONOTONIC_RAW;
#else
constexpr clockid_t clock_with_sleep = CLOCK_BOOTTIME;
#endif

std::chrono::nanoseconds time_of(const timespec& time) noexcept {
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

#if CASTY_OS_LINUX
struct boot_time_reading {
  std::chrono::nanoseconds coarse = {};  // the coarse clock at that time
  std::chrono::nanoseconds boot_time = {};
};

// This file belongs to casty-core, although only casty-cluster uses it. One variable with this
// model puts all thread-local variables of its library into a small reserve of the loader. The
// reserve is too small for both libraries, so `dlopen` would fail.
__attribute__((tls_model("initial-exec"))) constinit thread_local boot_time_reading last_boot_time;
#endif

}  // namespace

std::chrono::nanoseconds boot_time() noexcept {
  timespec time = {};
  return ::clock_gettime(clock_with_sleep, &time) == 0
             ? time_of(time)
             : std::chrono::steady_clock::now().time_since_epoch();
}

// The clock that counts sleep has no coarse variant. So this reads it again whenever the coarse
// clock has moved, which the kernel does every 1 to 10 ms.
std::chrono::nanoseconds recent_boot_time() noexcept {
#if CASTY_OS_LINUX
  if (timespec coarse = {}; ::clock_gettime(CLOCK_MONOTONIC_COARSE, &coarse) == 0) {
    // One number: comparing both fields at once would wait for their stores.
    if (const std::chrono::nanoseconds now = time_of(coarse); now != last_boot_time.coarse) {
      last_boot_time = {now, boot_time()};
    }
    return last_boot_time.boot_time;
  }
#endif
  return boot_time();
}

}  // namespace casty::os
