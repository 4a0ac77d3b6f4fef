/// @file
/// Counters and histograms that one thread writes, and any thread reads.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace casty::detail {

class counter {
 public:
  operator std::uint64_t() const noexcept { return __atomic_load_n(&value_, __ATOMIC_RELAXED); }
  void operator+=(std::uint64_t amount) noexcept {
    __atomic_store_n(&value_, value_ + amount, __ATOMIC_RELAXED);
  }
  void operator++() noexcept {
#if defined(__x86_64__)
    asm("addq $1, %0" : "+m"(value_) : : "cc");  // compilers need three instructions for this
#else
    *this += 1;
#endif
  }
  void operator-=(std::uint64_t amount) noexcept { *this += 0 - amount; }
  void operator--() noexcept { *this -= 1; }

 private:
  std::uint64_t value_ = 0;
};

/// Counts times in the buckets of `casty::histogram_bounds`.
struct time_histogram {
  void add(std::int64_t nanoseconds) noexcept {
    std::size_t at = 0;
    for (std::int64_t bound = 16'000; nanoseconds > bound && at + 1 < buckets.size(); bound *= 4) {
      ++at;
    }
    ++buckets[at];
    sum_ns += nanoseconds > 0 ? static_cast<std::uint64_t>(nanoseconds) : 0;
  }

  std::array<counter, 12> buckets;
  counter sum_ns;
};

}  // namespace casty::detail
