/// @file
/// The deadlines of entries and counters. They are kept apart, so that an entry without a lifetime
/// needs no memory for it.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>

#include "casty/core/duration.hpp"

namespace casty::ddata {

/// An entry is identified by the address of its key in its table, and a counter by that of its id.
class lifetimes {
 public:
  struct subject {
    const std::string* id;
    const std::string* key;  // of a counter: its id
  };

  [[nodiscard]] std::size_t size() const noexcept { return by_time_.size(); }
  [[nodiscard]] duration first_deadline() const noexcept {
    return by_time_.empty() ? duration::max() : by_time_.begin()->first;
  }
  [[nodiscard]] std::optional<subject> first_due(duration now) const noexcept {
    return by_time_.empty() || first_deadline() > now ? std::nullopt
                                                      : std::optional(by_time_.begin()->second);
  }
  /// 0: it has none.
  [[nodiscard]] duration deadline_of(const std::string& key) const {
    const auto found = by_key_.find(&key);
    return found == by_key_.end() ? duration() : found->second->first;
  }

  /// @param deadline  0: none.
  void set(const std::string& id, const std::string& key, duration deadline) {
    clear(key);
    if (deadline != duration()) {
      by_key_.emplace(&key, by_time_.emplace_hint(by_time_.end(), deadline, subject{&id, &key}));
    }
  }
  void clear(const std::string& key) {
    if (by_key_.empty()) {
      return;
    }
    if (const auto found = by_key_.find(&key); found != by_key_.end()) {
      by_time_.erase(found->second);
      by_key_.erase(found);
    }
  }

 private:
  std::multimap<duration, subject> by_time_;
  std::unordered_map<const std::string*, std::multimap<duration, subject>::iterator> by_key_;
};

}  // namespace casty::ddata
