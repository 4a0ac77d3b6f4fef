/// @file
/// `file_findings`: passes what the thread of a journal file finds to the replicators of its types.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "persistence/streams/stream_store.hpp"

namespace casty::sqlite {

/// @thread  Any.
class file_findings {
 public:
  /// The replicator of this type has all damage that was found so far.
  void described(const std::string& type) {
    const std::lock_guard lock(mutex_);
    types_[type].has_damage = false;
  }
  /// @param type  Empty: all types.
  void add_damage(const std::string& type) {
    const std::lock_guard lock(mutex_);
    for (auto& [name, found] : types_) {
      found.has_damage = found.has_damage || type.empty() || name == type;
    }
  }
  void add_repeat(const std::string& type, streams::store_findings::repeated_event repeat) {
    constexpr std::size_t repeats_max = 64;
    const std::lock_guard lock(mutex_);
    if (auto& repeats = types_[type].repeats; repeats.size() < repeats_max) {
      repeats.push_back(std::move(repeat));
    }
  }
  void check_ended() {
    const std::lock_guard lock(mutex_);
    checked_at_ = clock::now();
  }

  [[nodiscard]] streams::store_findings take(const std::string& type) {
    const std::lock_guard lock(mutex_);
    streams::store_findings found = std::exchange(types_[type], {});
    found.unchecked_seconds = static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::seconds>(clock::now() - checked_at_).count());
    return found;
  }

 private:
  using clock = std::chrono::steady_clock;

  std::mutex mutex_;
  std::map<std::string, streams::store_findings, std::less<>> types_;
  clock::time_point checked_at_ = clock::now();
};

}  // namespace casty::sqlite
