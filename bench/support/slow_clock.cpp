// Replaces the functions of the C library through which casty reads a clock or sets a deadline.
#include "support/slow_clock.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdarg>
#include <cstddef>
#include <cstdint>
#include <ctime>

#include <dlfcn.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>

namespace {

constexpr std::int64_t second_ns = 1'000'000'000;
constexpr std::int64_t coarse_tick_ns = 4'000'000;
// Longer waits are shortened to this one, so that stretching them cannot overflow.
constexpr std::int64_t wait_ns_max = 86'400 * second_ns;

/// The readings of the clocks when the slowdown began.
struct origin {
  std::int64_t monotonic_ns = 0;
  std::int64_t boot_ns = 0;
  std::int64_t wall_ns = 0;
};

constinit origin began;
constinit std::atomic<std::int64_t> slowdown = 0;  // 0 until `began` is set

template <class Function>
Function* original(const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

std::int64_t ns_of(const timespec& time) {
  return (std::min<std::int64_t>(time.tv_sec, (INT64_MAX / second_ns) - 1) * second_ns) +
         time.tv_nsec;
}

timespec timespec_of(std::int64_t ns) {
  return {.tv_sec = ns / second_ns, .tv_nsec = ns % second_ns};
}

int read_real_clock(clockid_t clock, timespec* time) {
  static auto* const read = original<int(clockid_t, timespec*)>("clock_gettime");
  return read(clock, time);
}

std::int64_t real_ns(clockid_t clock) {
  timespec time = {};
  read_real_clock(clock, &time);
  return ns_of(time);
}

std::int64_t stretched(std::int64_t span_ns) {
  return std::clamp<std::int64_t>(span_ns, 0, wait_ns_max) * slowdown;
}

timespec real_deadline(const timespec& deadline) {
  return slowdown == 0
             ? deadline
             : timespec_of(began.monotonic_ns + stretched(ns_of(deadline) - began.monotonic_ns));
}

}  // namespace

void bench::slow_down_clocks(std::int64_t factor) {
  began = {.monotonic_ns = real_ns(CLOCK_MONOTONIC),
           .boot_ns = real_ns(CLOCK_BOOTTIME),
           .wall_ns = real_ns(CLOCK_REALTIME)};
  slowdown = factor;
}

// The signatures are those of the C library.
// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name,google-runtime-int)
extern "C" {

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  if (slowdown == 0) {
    return read_real_clock(clock, time);
  }
  const std::int64_t passed = (real_ns(CLOCK_MONOTONIC) - began.monotonic_ns) / slowdown;
  switch (clock) {
    case CLOCK_MONOTONIC:
      *time = timespec_of(began.monotonic_ns + passed);
      return 0;
    case CLOCK_MONOTONIC_COARSE:
      *time = timespec_of(began.monotonic_ns + passed - (passed % coarse_tick_ns));
      return 0;
    case CLOCK_BOOTTIME:
      *time = timespec_of(began.boot_ns + passed);
      return 0;
    case CLOCK_REALTIME:
      *time = timespec_of(began.wall_ns + passed);
      return 0;
    default:
      return read_real_clock(clock, time);
  }
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const timespec* deadline) {
  static auto* const wait =
      original<int(pthread_cond_t*, pthread_mutex_t*, clockid_t, const timespec*)>(
          "pthread_cond_clockwait");
  const timespec real = clock == CLOCK_MONOTONIC ? real_deadline(*deadline) : *deadline;
  return wait(condition, mutex, clock, &real);
}

// Asio sets its timers relative to the present, unless they are due.
int timerfd_settime(int timer, int flags, const itimerspec* value, itimerspec* earlier) noexcept {
  static auto* const set =
      original<int(int, int, const itimerspec*, itimerspec*)>("timerfd_settime");
  itimerspec real = *value;
  if (flags == 0 && slowdown != 0) {
    real.it_value = timespec_of(stretched(ns_of(value->it_value)));
  }
  return set(timer, flags, &real, earlier);
}

// Like the original, it passes on six arguments, however many the caller has given.
long syscall(long number,
             ...) noexcept {  // NOLINT(cert-dcl50-cpp,modernize-avoid-variadic-functions)
  static auto* const call = original<long(long, ...)>("syscall");
  std::array<void*, 6> words = {};
  va_list given;
  va_start(given, number);
  for (void*& each : words) {
    each = va_arg(given, void*);
  }
  va_end(given);
  timespec deadline = {};
  const auto operation = static_cast<int>(reinterpret_cast<std::intptr_t>(words[1]));
  if (number == SYS_futex && operation == FUTEX_WAIT_BITSET_PRIVATE && words[3] != nullptr) {
    deadline = real_deadline(*static_cast<const timespec*>(words[3]));
    words[3] = &deadline;
  }
  return call(number, words[0], words[1], words[2], words[3], words[4], words[5]);
}

}  // extern "C"
// NOLINTEND(readability-inconsistent-declaration-parameter-name,google-runtime-int)
