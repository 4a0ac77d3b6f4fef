/// @file
/// The types that have the hosted form, as far as this node or client knows.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace casty::cluster {

/// The key of the gossip record that a member publishes for each type that it hosts.
[[nodiscard]] inline std::string hosted_key(const std::string& type) { return "hosted/" + type; }

/// @thread  Any.
class hosted_types {
 public:
  /// The refs of a type share its flag, which is false at first.
  [[nodiscard]] std::shared_ptr<std::atomic<bool>> flag_of(const std::string& type) {
    const std::scoped_lock lock(mutex_);
    std::shared_ptr<std::atomic<bool>>& flag = flags_[type];
    if (flag == nullptr) {
      flag = std::make_shared<std::atomic<bool>>(false);
    }
    return flag;
  }

 private:
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<std::atomic<bool>>> flags_;
};

}  // namespace casty::cluster
