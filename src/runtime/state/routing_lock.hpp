/// @file
/// The lock of a routing worker. Its holder runs the worker: the routing thread, or an ordinary
/// worker that has borrowed it. See runtime/messaging/borrowing.hpp.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "runtime/state/inbox.hpp"

namespace casty::detail {

/// The values of `worker_inbox::asleep` for a routing worker.
///
/// Invariants:
///  1. Only the holder of the lock uses the worker, its actors and its timers.
///  2. A holder frees the lock only while no actor is runnable.
///  3. A holder frees the lock, and then reads the inbox. A sender pushes, and then reads the lock.
///     All four accesses are sequentially consistent. So the holder sees the message, or the sender
///     sees the free lock, and that one makes sure that the worker runs.
///  4. While the lock is not the routing thread's, that thread sleeps until `wakes_at` at most. A
///     borrower that has set an earlier timer passes the lock to the thread.
struct routing_lock {
  static constexpr std::uint32_t with_thread = 0;
  static constexpr std::uint32_t free = 1;
  static constexpr std::uint32_t borrowed = 2;

  [[nodiscard]] static bool is_free(const worker_inbox& routing) noexcept {
    return routing.asleep.load() == free;
  }
  /// @param holder  `with_thread` or `borrowed`.
  [[nodiscard]] static bool try_take(worker_inbox& routing, std::uint32_t holder) noexcept {
    std::uint32_t expected = free;
    return routing.asleep.compare_exchange_strong(expected, holder);
  }
  /// False if a message waits whose sender has relied on the holder.
  [[nodiscard]] static bool release(worker_inbox& routing) noexcept {
    routing.asleep.store(free);
    return routing.empty();
  }
  /// For the routing thread when it wakes. False while another worker holds the lock.
  [[nodiscard]] static bool try_take_back(worker_inbox& routing) noexcept {
    return try_take(routing, with_thread) || routing.asleep.load() == with_thread;
  }
};

/// The routing workers that a worker has to run, because it has sent to them and woken no thread.
class owed_runs {
 public:
  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }
  /// False if the list is full.
  [[nodiscard]] bool add(worker_inbox& routing) noexcept {
    const std::span listed(inboxes_.data(), size_);
    if (std::ranges::find(listed, &routing) != listed.end()) {
      return true;
    }
    if (size_ == inboxes_.size()) {
      return false;
    }
    inboxes_[size_++] = &routing;
    return true;
  }
  [[nodiscard]] worker_inbox& take() noexcept { return *inboxes_[--size_]; }

 private:
  std::size_t size_ = 0;
  std::array<worker_inbox*, 8> inboxes_ = {};
};

}  // namespace casty::detail
