/// @file
/// Why stored work has failed lately on this node, for `casty entity`.
#pragma once

#include <cstddef>
#include <map>
#include <mutex>
#include <string>
#include <utility>

namespace casty::detail {

/// An entity may sleep between its attempts, and a journal should not store texts of exceptions.
/// So the node keeps the newest 1,000 to 2,000 reasons in memory.
///
/// @thread  Any.
class stuck_reasons {
 public:
  /// The entity and its item. For a delivery, the receiver and the name of the message. For all
  /// calls of a performer, no entity and the name of the call.
  using key = std::pair<std::string, std::string>;

  void note(key stuck, const std::string& reason) {
    constexpr std::size_t newer_max = 1000;
    constexpr std::size_t bytes_max = 350;
    const std::lock_guard lock(mutex_);
    if (newer_.size() == newer_max) {
      older_ = std::exchange(newer_, {});
    }
    newer_[std::move(stuck)] = reason.substr(0, bytes_max);
  }
  /// Empty if it is unknown.
  [[nodiscard]] std::string find(const key& stuck) const {
    const std::lock_guard lock(mutex_);
    const auto& known = newer_.contains(stuck) ? newer_ : older_;
    return known.contains(stuck) ? known.at(stuck) : "";
  }

 private:
  mutable std::mutex mutex_;
  std::map<key, std::string> newer_;
  std::map<key, std::string> older_;
};

}  // namespace casty::detail
