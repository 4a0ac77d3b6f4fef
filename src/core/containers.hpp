/// @file
/// Finds a value in a map, and makes a vector from a range.
#pragma once

#include <functional>
#include <type_traits>
#include <vector>

namespace casty {

/// Returns a pointer to the value with this key, or null.
template <class Map, class Key>
[[nodiscard]] auto* find_value(Map& values, const Key& key) {
  const auto found = values.find(key);
  return found == values.end() ? nullptr : &found->second;
}

/// Returns the results of `function` for all elements, in their order.
template <class Range, class Function>
[[nodiscard]] auto transformed(const Range& elements, const Function& function) {
  using result = std::invoke_result_t<Function, const typename Range::value_type&>;
  std::vector<std::remove_cvref_t<result>> results;
  results.reserve(elements.size());
  for (const auto& each : elements) {
    results.push_back(std::invoke(function, each));
  }
  return results;
}

}  // namespace casty
