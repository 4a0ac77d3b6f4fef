/// @file
/// Writes lists and counts, for people and for the program `casty`.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "observe/json_text.hpp"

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

/// A JSON array with the result of `json_of` for each item.
template <class Range, class JsonOf>
[[nodiscard]] std::string json_list(const Range& items, const JsonOf& json_of) {
  std::vector<std::string> values;
  values.reserve(items.size());
  for (const auto& each : items) {
    values.push_back(json_of(each));
  }
  return observe::json_array(values);
}

[[nodiscard]] inline std::string shards_text(std::size_t count) {
  return std::to_string(count) + (count == 1 ? " shard" : " shards");
}

}  // namespace casty::cluster
