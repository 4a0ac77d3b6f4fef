/// @file
/// Free memory that all threads share, in the order of its addresses.
#pragma once

#include <algorithm>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/assert.hpp"
#include "core/fork_locks.hpp"
#include "runtime/memory/brief_wait.hpp"

namespace casty::detail {

// The number of things that move between a thread and the depot at a time: Bonwick's magazine.
inline constexpr unsigned batch_size = 64;
// The number of free blocks of a size, or free cells, that a thread keeps for itself. Actors often
// send a thousand messages before the first is handled, or spawn a thousand children. The depot is
// slower than the list of the thread.
inline constexpr unsigned things_kept_max = 16 * batch_size;

// A spin lock that is held while a batch is taken or put back: about a microsecond.
class brief_lock {
 public:
  [[nodiscard]] bool try_lock() noexcept {
    return !taken_.exchange(true, std::memory_order_acquire);
  }
  void lock() noexcept {
    if (!try_lock()) {
      wait_briefly([this] { return try_lock(); });
    }
  }
  void unlock() noexcept { taken_.store(false, std::memory_order_release); }

 private:
  std::atomic<bool> taken_{false};
};

// The head of a group: memory that is mapped in one piece, and returned to the operating system in
// one piece. Counts the free things of the group, and has a bit for each of them.
template <unsigned Positions>
struct mapped_group {
  static constexpr unsigned words = (Positions + 63) / 64;
  static_assert(words <= 64);

  std::uint64_t free[words];  // a bit for each position
  std::uint64_t free_words;   // a bit for each word that is not 0
  mapped_group* next;
  mapped_group* previous;
  std::uint32_t free_count;
  std::uint32_t capacity;  // UINT32_MAX: the group is never released

  void put(unsigned position) noexcept {
    CASTY_ASSERT((free[position / 64] >> position % 64 & 1) == 0, "memory is freed once");
    free[position / 64] |= std::uint64_t{1} << position % 64;
    free_words |= std::uint64_t{1} << position / 64;
    ++free_count;
  }
  // Takes all free positions of the first word that has any. There must be one. Returns a bit for
  // each, and the position of the lowest bit.
  [[nodiscard]] std::pair<std::uint64_t, unsigned> take_word() noexcept {
    CASTY_ASSERT(free_words != 0, "a group in the list has a free thing");
    const auto word = static_cast<unsigned>(std::countr_zero(free_words));
    free_words &= free_words - 1;
    const std::uint64_t taken = std::exchange(free[word], 0);
    free_count -= static_cast<unsigned>(std::popcount(taken));
    return {taken, word * 64};
  }
};

// A doubly linked list of groups.
template <class Group>
class group_list {
 public:
  [[nodiscard]] Group* first() const noexcept { return first_; }
  void push_back(Group& added) noexcept {
    added.next = nullptr;
    added.previous = last_;
    (last_ != nullptr ? last_->next : first_) = &added;
    last_ = &added;
  }
  void remove(Group& listed) noexcept {
    (listed.previous != nullptr ? listed.previous->next : first_) = listed.next;
    (listed.next != nullptr ? listed.next->previous : last_) = listed.previous;
  }

 private:
  Group* first_ = nullptr;
  Group* last_ = nullptr;
};

// The depot gives out things in the order of their addresses, not in the order in which they came
// back. Otherwise neighbouring allocations would soon be spread over all memory, and each would
// cost a cache miss and a TLB miss.
//
// @source  Bonwick & Adams 2001, "Magazines and vmem": the depot, and batches of things.
//
// A group goes to the end of the list when its first thing comes back. More of its things are free
// when the depot uses it again. If all are free, the group can return to the operating system.
//
// Invariant: only the holder of the lock accesses the lists, the heads of the groups in them, and
// the free things.
template <class Traits>
class depot {
 public:
  using thing = typename Traits::thing;
  using group = typename Traits::group;

  // Takes at least a batch, if the depot has that many things, linked by `Traits::next`. The depot
  // takes whole words of bits, because taking each thing by itself costs twice as much. Null if
  // there is none, or if other threads use the depot: then the caller uses fresh memory.
  [[nodiscard]] thing* try_take(unsigned& count) noexcept {
    if (held() == 0 || !lock_soon()) {
      return nullptr;
    }
    thing* first = nullptr;
    thing** link = &first;
    count = 0;
    while (count < batch_size) {
      group* from = partial_.first() != nullptr ? partial_.first() : whole_.first();
      if (from == nullptr) {
        break;
      }
      if (from->free_count == from->capacity) {
        whole_.remove(*from);
        partial_.push_back(*from);
      }
      for (auto [left, begin] = from->take_word(); left != 0; left &= left - 1) {
        thing* taken = Traits::at(*from, begin + static_cast<unsigned>(std::countr_zero(left)));
        *link = taken;
        link = &Traits::next(taken);
        ++count;
      }
      if (from->free_count == 0) {
        partial_.remove(*from);
      }
    }
    *link = nullptr;
    count_out(count);
    lock_.unlock();
    return first;
  }
  // Takes the first `count` things off `chain`. False if other threads use the depot. Never
  // inlined, so that the function that returns a single thing saves few registers.
  [[nodiscard, gnu::noinline]] bool try_put(thing*& chain, unsigned count) noexcept {
    if (!lock_soon()) {
      return false;
    }
    put_locked(chain, count);
    return true;
  }
  // The same, but waits for the other threads.
  void put(thing*& chain, unsigned count) noexcept {
    lock_.lock();
    put_locked(chain, count);
  }

  // Returns the memory of a group to the operating system, if all things of the group are in the
  // depot. Returns the number of these things, or 0 if there is no such group. `released` grows by
  // this number, unless `Traits::may_release` refuses.
  [[nodiscard]] unsigned release_whole(std::size_t& released) noexcept {
    lock_.lock();
    group* found = whole_.first();
    if (found != nullptr) {
      whole_.remove(*found);
    }
    lock_.unlock();
    if (found == nullptr) {
      return 0;
    }
    const unsigned count = found->free_count;
    if (!Traits::may_release(*found)) {
      lock_.lock();
      found->capacity = UINT32_MAX;
      partial_.push_back(*found);
      lock_.unlock();
      return count;
    }
    count_out(count);
    std::fill(std::begin(found->free), std::end(found->free), 0);
    found->free_words = 0;
    found->free_count = 0;
    Traits::release(*found);
    released += count;
    return count;
  }

  /// The number of things in the depot.
  [[nodiscard]] std::size_t held() const noexcept { return held_.load(std::memory_order_relaxed); }
  /// The smallest number of things in the depot since the last `take_least`. No thread has needed
  /// these things.
  [[nodiscard]] std::size_t least() const noexcept {
    return least_.load(std::memory_order_relaxed);
  }
  // The same, and starts a new measurement.
  [[nodiscard]] std::size_t take_least() noexcept {
    return least_.exchange(held(), std::memory_order_relaxed);
  }
  void hold_during_fork() { detail::hold_during_fork(lock_); }

 private:
  [[nodiscard]] bool lock_soon() noexcept {
    constexpr unsigned attempts = 16;
    for (unsigned attempt = 0; attempt < attempts; ++attempt) {
      if (lock_.try_lock()) {
        return true;
      }
      relax();
    }
    return false;
  }
  void put_locked(thing*& chain, unsigned count) noexcept {
    for (unsigned left = count; left != 0; --left) {
      thing* each = std::exchange(chain, Traits::next(chain));
      group& home = Traits::group_of(each);
      if (home.free_count == 0) {
        partial_.push_back(home);
      }
      home.put(Traits::position_of(each));
      if (home.free_count == home.capacity) {
        partial_.remove(home);
        whole_.push_back(home);
      }
    }
    held_.fetch_add(count, std::memory_order_relaxed);
    lock_.unlock();
  }
  void count_out(unsigned count) noexcept {
    const std::size_t now = held_.fetch_sub(count, std::memory_order_relaxed) - count;
    if (now < least_.load(std::memory_order_relaxed)) {
      least_.store(now, std::memory_order_relaxed);
    }
  }

  brief_lock lock_;
  std::atomic<std::size_t> held_{0};
  std::atomic<std::size_t> least_{0};
  group_list<group> partial_;
  group_list<group> whole_;
};

}  // namespace casty::detail
