/// @file
/// Writes numbers of shards for people.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace casty::cluster {

/// Returns a text such as "0-3,7".
///
/// @param shards  In ascending order.
[[nodiscard]] inline std::string ranges_text(const std::vector<std::uint32_t>& shards) {
  std::string ranges;
  for (std::size_t at = 0; at < shards.size(); ++at) {
    const std::size_t first = at;
    while (at + 1 < shards.size() && shards[at + 1] == shards[at] + 1) {
      ++at;
    }
    ranges += (ranges.empty() ? "" : ",") + std::to_string(shards[first]);
    if (at != first) {
      ranges += '-' + std::to_string(shards[at]);
    }
  }
  return ranges;
}

}  // namespace casty::cluster
