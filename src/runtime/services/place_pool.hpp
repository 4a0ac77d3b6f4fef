/// @file
/// `place_pool`: limits how much work of one kind has begun.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

namespace casty::detail {

/// Work that waits in a journal cannot be skipped any more, and delays the work behind it. So it
/// waits for a place first. The users of a pool are in groups, such as shards. A group gets only a
/// share of the places, so that it cannot stop the others when its own work hangs.
///
/// Invariants:
///  - A request waits only while the pool or its group is full.
///  - Requests are granted in their order, except that those of a full group let others pass.
///
/// @thread  Any.
class place_pool {
 public:
  /// A place, or the request for one. It ends with this object, which must not outlive the pool.
  class place {
   public:
    place() noexcept = default;
    place(place&& other) noexcept { swap(other); }
    place& operator=(place other) noexcept {
      swap(other);
      return *this;
    }
    ~place() {
      if (pool_ != nullptr) {
        pool_->leave(group_, ticket_);
      }
    }

    [[nodiscard]] bool is_requested() const noexcept { return pool_ != nullptr; }
    /// It was not granted at once. Then the callback of the request is called.
    [[nodiscard]] bool was_queued() const noexcept { return ticket_ != 0; }
    [[nodiscard]] bool is_granted() const;

   private:
    friend class place_pool;

    place(place_pool* pool, std::uint32_t group, std::uint64_t ticket) noexcept
        : pool_(pool), group_(group), ticket_(ticket) {}

    void swap(place& other) noexcept {
      std::swap(pool_, other.pool_);
      std::swap(group_, other.group_);
      std::swap(ticket_, other.ticket_);
    }

    place_pool* pool_ = nullptr;
    std::uint32_t group_ = 0;
    std::uint64_t ticket_ = 0;
  };

  /// @param shares  A group gets this part of the places: 4 is a quarter.
  place_pool(std::uint32_t places, std::uint32_t groups, std::uint32_t shares = 1);

  [[nodiscard]] bool is_full(std::uint32_t group) const noexcept {
    return taken_.load(std::memory_order_relaxed) >= places_ ||
           groups_[group].taken.load(std::memory_order_relaxed) >= share_;
  }
  /// Takes a place even if the pool is full.
  [[nodiscard]] place take(std::uint32_t group);
  /// @param granted  May run on any thread, also after the request has ended. It must not throw.
  [[nodiscard]] place request(std::uint32_t group, std::function<void()> granted);
  /// Grants all waiting requests of a group, even if the pool is full.
  void grant_all(std::uint32_t group);
  /// The group with the most places.
  [[nodiscard]] std::uint32_t largest_group() const noexcept;
  /// Returns the groups that have places, one after the other.
  [[nodiscard]] std::uint32_t next_group();

 private:
  struct group_state {
    std::atomic<std::uint32_t> taken = 0;
    std::uint64_t next_ticket = 0;  // as it is in `next_`; 0: none
  };
  using request_key = std::pair<std::uint32_t, std::uint64_t>;  // the group, and the ticket

  void count(std::uint32_t group, int change);
  void update_next(std::uint32_t group);
  void leave(std::uint32_t group, std::uint64_t ticket) noexcept;

  const std::uint32_t places_;
  const std::uint32_t share_;
  std::mutex mutex_;  // also for changes of the counts
  std::atomic<std::uint32_t> taken_ = 0;
  std::vector<group_state> groups_;
  std::map<request_key, std::function<void()>> waiting_;
  // The first ticket of each group that waits and is not full.
  std::set<std::pair<std::uint64_t, std::uint32_t>> next_;
  std::uint64_t last_ticket_ = 0;
  std::uint32_t last_group_ = 0;
};

}  // namespace casty::detail
