/// @file
/// Writes lists and counts for people.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

namespace casty::cluster {

/// Returns a text such as "a, b".
template <class Range, class TextOf = std::identity>
[[nodiscard]] std::string list_text(const Range& items, const TextOf& text_of = {}) {
  std::string text;
  for (const auto& each : items) {
    text.append(text.empty() ? "" : ", ").append(text_of(each));
  }
  return text;
}

[[nodiscard]] inline std::string shards_text(std::size_t count) {
  return std::to_string(count) + (count == 1 ? " shard" : " shards");
}

}  // namespace casty::cluster
