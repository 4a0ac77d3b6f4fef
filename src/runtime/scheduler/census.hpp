/// @file
/// A census: visits the living actors of workers, on their threads, a few in each round.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>

#include "runtime/state/worker.hpp"

namespace casty::detail {

/// Mailboxes and stashes are counted up to this size, because counting walks the list.
inline constexpr std::uint64_t counted_messages_max = 10'000;

/// Actors that start, stop or migrate meanwhile may be left out, and a migrating one may be visited
/// twice. The census ends when the last pointer to it is released.
///
/// @thread  Any. The visitor is never called by two workers at once.
class census {
 public:
  /// Gets the size of the mailbox, and returns whether the children are visited, too. Children on
  /// dedicated threads are always visited.
  using visitor = std::function<bool(worker& worker, const cell& actor, std::uint64_t mailbox)>;

  census(visitor visit, std::function<void()> on_end)
      : visit_(std::move(visit)), on_end_(std::move(on_end)) {}
  census(const census&) = delete;
  census& operator=(const census&) = delete;
  ~census() { on_end_(); }

  /// The visitor is not called after this.
  void cancel();
  /// The number of rounds in which workers have visited actors.
  [[nodiscard]] std::uint64_t progress();

 private:
  friend class census_step;

  std::mutex mutex_;
  visitor visit_;
  std::function<void()> on_end_;
  std::uint64_t rounds_ = 0;
};

/// Visits the top-level actors of a worker, and their descendants on any worker.
void begin_census(std::shared_ptr<census> shared, worker_inbox& first);

}  // namespace casty::detail
