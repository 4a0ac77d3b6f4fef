/// @file
/// Finds the keys with the greatest weights of the last seconds, in bounded memory.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <vector>

namespace casty::detail {

/// Covers the current window of 5 s, and the one before. In a full window, a new key replaces the
/// lightest one. So a weight may be too low, but never too high.
///
/// @thread  Any.
template <class Key>
class top_list {
 public:
  static constexpr std::size_t keys_max = 64;

  struct item {
    Key key;
    std::uint64_t weight = 0;
  };
  struct ranking {
    std::vector<item> items;  // the heaviest first
    std::uint64_t total = 0;  // of all keys
    double seconds = 1;       // in which the weights were added; at least 1
  };

  void add(std::int64_t now, const Key& key, std::uint64_t weight) {
    const std::lock_guard lock(mutex_);
    window& current = windows_[static_cast<std::size_t>(now / window_ns) % 2];
    if (current.total == 0 || current.began / window_ns != now / window_ns) {
      current.items.clear();
      current.total = 0;
      current.began = now;
    }
    current.total += weight;
    if (current.items.size() == keys_max &&
        std::ranges::find(current.items, key, &item::key) == current.items.end()) {
      *std::ranges::min_element(current.items, {}, &item::weight) = {key, weight};
    } else {
      merge(current.items, key, weight);
    }
  }

  [[nodiscard]] ranking read(std::int64_t now) const {
    ranking found;
    const std::lock_guard lock(mutex_);
    for (const window& each : windows_) {
      if (each.total != 0 && each.began / window_ns + 1 >= now / window_ns) {
        found.total += each.total;
        found.seconds = std::max(found.seconds, static_cast<double>(now - each.began) / 1e9);
        for (const item& counted : each.items) {
          merge(found.items, counted.key, counted.weight);
        }
      }
    }
    std::ranges::sort(found.items, std::ranges::greater(), &item::weight);
    return found;
  }

 private:
  static constexpr std::int64_t window_ns = 5'000'000'000;

  struct window {
    std::int64_t began = 0;
    std::uint64_t total = 0;
    std::vector<item> items;
  };

  static void merge(std::vector<item>& items, const Key& key, std::uint64_t weight) {
    if (const auto known = std::ranges::find(items, key, &item::key); known != items.end()) {
      *known = {key, known->weight + weight};
    } else {
      items.push_back({key, weight});
    }
  }

  mutable std::mutex mutex_;
  std::array<window, 2> windows_;
};

}  // namespace casty::detail
