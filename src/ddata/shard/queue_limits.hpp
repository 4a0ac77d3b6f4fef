/// @file
/// Detects handles of one queue that differ in `capacity` or `attempts_max`.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "ddata/format/fields.hpp"

namespace casty::ddata {

/// Each operation carries the limit of its handle, so only the shard can compare the handles of all
/// programs. This is not a part of the stored state, and has no effect on replies.
class queue_limits {
 public:
  void note(std::string_view id, const record& operation, std::uint64_t limit);
  /// Describes the new differences: one for each queue and option.
  [[nodiscard]] std::vector<std::string> take_differences() noexcept {
    return std::exchange(differences_, {});
  }

 private:
  struct seen_limit {
    std::optional<std::uint64_t> first;
    bool is_reported = false;
  };
  struct seen_limits {
    seen_limit capacity;
    seen_limit attempts_max;
  };

  std::map<std::string, seen_limits, std::less<>> queues_;
  std::vector<std::string> differences_;
};

}  // namespace casty::ddata
