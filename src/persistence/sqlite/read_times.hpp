/// @file
/// `read_times`: how long the recent reads of streams have occupied the writer of a file.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>

#include "casty/core/duration.hpp"

namespace casty::sqlite {

/// @thread  `measure` runs on the thread of the writer, and `usual` on any.
class read_times {
 public:
  template <class Read>
  [[nodiscard]] auto measure(const Read& read) {
    const auto began = std::chrono::steady_clock::now();
    auto reply = read();
    const std::chrono::nanoseconds took = std::chrono::steady_clock::now() - began;
    const std::int64_t sample = std::min(took, sample_max).count();
    usual_ns_.store(((7 * usual().count()) + sample) / 8, std::memory_order_relaxed);
    return reply;
  }

  [[nodiscard]] duration usual() const noexcept {
    return duration::nanoseconds(usual_ns_.load(std::memory_order_relaxed));
  }

 private:
  // One pause of the process should not slow down the reads after it.
  static constexpr std::chrono::nanoseconds sample_max = std::chrono::milliseconds(20);

  std::atomic<std::int64_t> usual_ns_ = 0;
};

}  // namespace casty::sqlite
