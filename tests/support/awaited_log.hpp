/// @file
/// Records the log of a system with threads, and waits for a line.
#pragma once

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <string>
#include <vector>

#include "casty/runtime/log.hpp"
#include "runtime/services/log_sink.hpp"

namespace support {

/// Must outlive the system. A line is its text, its actor and its fields.
class awaited_log {
 public:
  [[nodiscard]] casty::log_hook hook() {
    return [this](const casty::log_line& line) {
      const std::lock_guard lock(mutex_);
      lines_.push_back(std::string(line.text) + " actor=" + std::string(line.actor) + ' ' +
                       casty::detail::text_of(line.fields));
      changed_.notify_all();
    };
  }
  /// The first line with this text; empty if none appears within a minute.
  [[nodiscard]] std::string await(const std::string& part) {
    std::unique_lock lock(mutex_);
    const auto first = [&] {
      return std::ranges::find_if(
          lines_, [&](const std::string& each) { return each.find(part) != std::string::npos; });
    };
    return changed_.wait_for(lock, std::chrono::minutes(1), [&] { return first() != lines_.end(); })
               ? *first()
               : "";
  }
  [[nodiscard]] std::vector<std::string> lines() {
    const std::lock_guard lock(mutex_);
    return lines_;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<std::string> lines_;
};

}  // namespace support
