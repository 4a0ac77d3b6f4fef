/// @file
/// `failure_history`: the causes that have ended the last failed actors of a system.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <exception>
#include <mutex>
#include <utility>
#include <vector>

#include "runtime/services/log_sink.hpp"
#include "runtime/state/cell.hpp"

namespace casty::detail {

/// Gives `terminated::failure` its value if the watch begins after the end of the actor. It keeps
/// only a code and a text, because an exception of the program may own resources.
///
/// @thread  Any.
class failure_history {
 public:
  void add(const actor_key& actor, const std::exception_ptr& failure) {
    entry added{actor, std::make_exception_ptr(error_of_exception(failure))};
    const std::lock_guard lock(mutex_);
    entries_.resize(entries_max);
    entries_[added_++ % entries_max] = std::move(added);
  }
  /// Null if the actor has not failed, or if many others have failed since.
  [[nodiscard]] std::exception_ptr find(const actor_key& actor) {
    if (added_ == 0) {
      return nullptr;
    }
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::find(entries_, actor, &entry::actor);
    return found == entries_.end() ? nullptr : found->failure;
  }

 private:
  static constexpr std::size_t entries_max = 256;  // terminated.hpp states it

  struct entry {
    actor_key actor = {};
    std::exception_ptr failure;
  };

  std::mutex mutex_;
  std::vector<entry> entries_;  // a ring buffer
  std::atomic<std::size_t> added_ = 0;
};

}  // namespace casty::detail
