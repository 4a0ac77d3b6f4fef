/// @file
/// `step_deadline`: ends a loop on the thread of the writer, so that other operations get a turn.
#pragma once

#include <chrono>

#include "persistence/sqlite/database.hpp"

namespace casty::sqlite {

class step_deadline {
 public:
  /// A deadline that never passes.
  step_deadline() noexcept = default;
  explicit step_deadline(std::chrono::milliseconds from_now) noexcept
      : end_(clock::now() + from_now) {}
  /// A deadline that also waits for `reads_min` reads of pages. The size of SQLite's cache already
  /// bounds the work on cached pages, and splitting that work would only add commits.
  step_deadline(std::chrono::milliseconds from_now, const database& file,
                unsigned reads_min) noexcept
      : end_(clock::now() + from_now),
        file_(&file),
        earlier_reads_(file.page_reads()),
        reads_min_(reads_min) {}

  [[nodiscard]] bool is_set() const noexcept { return end_ != clock::time_point::max(); }
  [[nodiscard]] bool has_passed() const noexcept {
    return is_set() && clock::now() >= end_ &&
           (file_ == nullptr || file_->page_reads() - earlier_reads_ >= reads_min_);
  }

 private:
  using clock = std::chrono::steady_clock;

  clock::time_point end_ = clock::time_point::max();
  const database* file_ = nullptr;
  unsigned earlier_reads_ = 0;
  unsigned reads_min_ = 0;
};

}  // namespace casty::sqlite
