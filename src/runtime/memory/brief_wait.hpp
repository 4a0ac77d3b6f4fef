/// @file
/// Waits for another thread that usually needs a few microseconds.
#pragma once

#include <chrono>
#include <thread>

namespace casty::detail {

/// One step of a spin loop.
inline void relax() noexcept {
#if defined(__x86_64__) || defined(__i386__)
  __builtin_ia32_pause();
#elif defined(__aarch64__)
  __asm__ __volatile__("isb");  // most cores take no time for `yield`
#endif
}

/// Returns when `is_done()` is true. Spins first, and then sleeps between two calls, because the
/// other thread may need this core. It does not yield: on a busy machine, each `sched_yield` gives
/// a whole time slice to another process.
template <class Condition>
[[gnu::noinline]] void wait_briefly(Condition is_done) noexcept {
  constexpr unsigned spins_max = 256;
  constexpr std::chrono::microseconds sleep_time{20};
  for (unsigned spins = 0; !is_done();) {
    if (spins == spins_max) {
      std::this_thread::sleep_for(sleep_time);
      continue;
    }
    ++spins;
    relax();
  }
}

}  // namespace casty::detail
