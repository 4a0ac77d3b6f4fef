/// @file
/// Remembers what keeps failing, and why.
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace casty::detail {

/// Failures of one subject that follow each other without a long pause.
struct failure_run {
  std::string subject;
  std::string reason;  // of the last one
  std::int64_t first_at = 0;
  std::int64_t last_at = 0;
  std::uint64_t count = 0;
};

/// @thread  Any.
class failure_runs {
 public:
  static constexpr std::size_t subjects_max = 32;
  /// Longer than the longest back-off of an entity that cannot start.
  static constexpr std::int64_t pause_ns_max = 40'000'000'000;

  /// A subject beyond the limit replaces the one that has not failed for the longest time.
  void add(std::int64_t now, std::string_view subject, std::string_view reason) noexcept;
  /// The runs that have not ended.
  [[nodiscard]] std::vector<failure_run> read(std::int64_t now) const;

 private:
  mutable std::mutex mutex_;
  std::vector<failure_run> runs_;
};

}  // namespace casty::detail
