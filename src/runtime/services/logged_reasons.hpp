/// @file
/// Remembers the reasons that the log has lately, so that a flood of one error hides no other.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace casty::detail {

/// Admits 10 lines of each kind in 10 s. A reason often contains an id, so one error can use all
/// of them. Therefore 10 more lines are reserved for reasons that differ in more than their digits.
///
/// @thread  Any.
class logged_reasons {
 public:
  /// Whether the first 10 lines may have equal reasons.
  enum class repeats : std::uint8_t { refused, admitted };

  /// @param kind  The text of the line, which is one of a fixed set.
  [[nodiscard]] bool admit(std::string_view kind, std::string_view reason, std::int64_t now,
                           repeats rule);

 private:
  struct reason_hashes {
    std::size_t whole;
    std::size_t without_digits;
  };
  struct interval {
    std::int64_t ends_at = INT64_MIN;
    std::vector<reason_hashes> lines;
  };

  std::mutex mutex_;
  std::map<std::string, interval, std::less<>> kinds_;
};

}  // namespace casty::detail
