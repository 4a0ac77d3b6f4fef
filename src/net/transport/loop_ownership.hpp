/// @file
/// Decides which thread runs the event loop, because only one may run it at a time: the loop's own
/// thread (the owner), or other threads that use the loop often enough (guests).
///
/// A guest takes the loop without a lock if it is free. The owner checks every 2 to 8 ms
/// whether guests still come, and sleeps while a guest waits in the loop. If no guest has come, the
/// owner runs the loop itself. A guest that wants the loop then sets a flag, and the owner gives
/// the loop up. The guest sleeps meanwhile.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>

namespace casty::net {

class loop_ownership {
 public:
  /// False if another thread has the loop.
  [[nodiscard]] bool try_take_as_guest() noexcept;
  /// True if the owner has the loop. It gives the loop up after `want`.
  [[nodiscard]] bool is_owners() const noexcept {
    return state_.load(std::memory_order_acquire) == owned;
  }
  /// Asks the owner to give the loop up. The request ends when the owner takes the loop again.
  void want() noexcept { is_wanted_.store(true, std::memory_order_seq_cst); }
  /// Sleeps while the owner has the loop, but only until `deadline`, or until `is_interrupted` is
  /// set. The thread that sets it calls `wake_guests` afterwards.
  void wait_for_owner(std::chrono::steady_clock::time_point deadline,
                      const std::atomic<bool>& is_interrupted) noexcept;
  void wake_guests() noexcept;
  /// @param counts_as_visit  The guest comes often enough for the owner to leave the loop to it.
  void give_back(bool counts_as_visit) noexcept;

  /// Returns true when the owner has the loop, and false after `end`.
  [[nodiscard]] bool take_as_owner();
  [[nodiscard]] bool is_wanted() const noexcept {
    return is_wanted_.load(std::memory_order_seq_cst);
  }
  void give_back_as_owner() noexcept;

  void end() noexcept;

 private:
  enum state : std::uint32_t { unowned, visited, owned };

  std::atomic<std::uint32_t> state_{unowned};
  std::atomic<std::uint32_t> visits_{0};
  std::atomic<bool> is_wanted_{false};
  std::atomic<bool> sleeps_{false};  // the owner, until a guest gives the loop back
  std::atomic<std::uint32_t> sleeping_guests_{0};
  std::mutex mutex_;
  std::condition_variable changed_;
  std::condition_variable changed_for_guests_;
  bool has_ended_ = false;
};

}  // namespace casty::net
