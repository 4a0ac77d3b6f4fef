/// @file
/// `step_deadline`: ends a loop on the thread of the writer, so that other operations get a turn.
#pragma once

#include <chrono>

namespace casty::sqlite {

class step_deadline {
 public:
  /// A deadline that never passes.
  step_deadline() noexcept = default;
  explicit step_deadline(std::chrono::milliseconds from_now) noexcept
      : end_(clock::now() + from_now) {}

  [[nodiscard]] bool has_passed() const noexcept {
    return end_ != clock::time_point::max() && clock::now() >= end_;
  }

 private:
  using clock = std::chrono::steady_clock;

  clock::time_point end_ = clock::time_point::max();
};

}  // namespace casty::sqlite
