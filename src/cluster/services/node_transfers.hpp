/// @file
/// The export or import that a node runs. It runs one at a time.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "casty/core/duration.hpp"

namespace casty::cluster {

/// A transfer has a number, so that one that was replaced cannot end its successor.
///
/// @thread  Any.
class node_transfers {
 public:
  /// `resume` may replace an export that has made no progress for this time. Its disk may hang.
  static constexpr duration stall_timeout = duration::seconds(30);

  bool awaits_import = false;  // see `cluster_options`; set before any type is spawned

  [[nodiscard]] bool is_running() const {
    const std::lock_guard lock(mutex_);
    return running_ != 0;
  }
  [[nodiscard]] bool has_stalled_export(duration now) const {
    const std::lock_guard lock(mutex_);
    return has_stalled(now);
  }
  /// Returns the number of the new transfer, or 0 if another one runs.
  [[nodiscard]] std::uint64_t begin(duration now, bool is_resume) {
    const std::lock_guard lock(mutex_);
    if (running_ != 0 && !(is_resume && has_stalled(now))) {
      return 0;
    }
    exported_at_.reset();
    return running_ = ++last_;
  }
  /// An export has made progress.
  void note_export(std::uint64_t number, duration now) {
    const std::lock_guard lock(mutex_);
    exported_at_ = number == running_ ? now : exported_at_;
  }
  [[nodiscard]] bool is_replaced(std::uint64_t number) const {
    const std::lock_guard lock(mutex_);
    return number != running_;
  }
  void end(std::uint64_t number) {
    const std::lock_guard lock(mutex_);
    running_ = number == running_ ? 0 : running_;
  }

  /// The program states that no entity of this type is event-sourced. An export cannot find that
  /// out by itself, because an entity shows its journal only when it starts.
  void declare_without_events(const std::string& type) {
    const std::lock_guard lock(mutex_);
    types_without_events_.insert(type);
  }
  [[nodiscard]] bool is_declared_without_events(const std::string& type) const {
    const std::lock_guard lock(mutex_);
    return types_without_events_.contains(type);
  }

 private:
  [[nodiscard]] bool has_stalled(duration now) const noexcept {
    return running_ != 0 && exported_at_ && now - *exported_at_ >= stall_timeout;
  }

  mutable std::mutex mutex_;
  std::uint64_t running_ = 0;
  std::uint64_t last_ = 0;
  std::optional<duration> exported_at_;
  std::set<std::string> types_without_events_;
};

}  // namespace casty::cluster
