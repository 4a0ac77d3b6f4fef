/// @file
/// Keeps the last dead letters, or the last failures of actors, for an observer.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace casty::detail {

/// Equal losses that follow each other within a minute.
struct loss {
  std::string actor;
  std::string message;  // its type; empty if an actor has failed outside of a handler
  std::string reason;
  std::int64_t first_at = 0;
  std::atomic<std::int64_t> last_at = 0;
  std::atomic<std::uint64_t> count = 0;

  void repeat(std::int64_t now) noexcept {
    last_at.store(now, std::memory_order_relaxed);
    count.fetch_add(1, std::memory_order_relaxed);
  }
};

/// @thread  Any.
class loss_log {
 public:
  static constexpr std::size_t entries_max = 200;
  static constexpr std::size_t reason_bytes_max = 500;

  /// Returns the entry that has counted the loss.
  std::shared_ptr<loss> add(std::int64_t now, std::string actor, std::string message,
                            std::string reason);
  /// The latest first.
  [[nodiscard]] std::vector<std::shared_ptr<const loss>> entries() const;

 private:
  mutable std::mutex mutex_;
  std::vector<std::shared_ptr<loss>> entries_;
};

}  // namespace casty::detail
