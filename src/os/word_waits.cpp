#include "os/word_waits.hpp"

#include "os/forms.hpp"

#if CASTY_OS_LINUX
#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>
#endif

#include <algorithm>
#include <array>
#include <cerrno>
#include <condition_variable>
#include <cstddef>
#include <ctime>
#include <memory>
#include <mutex>

#include "os/process.hpp"

namespace casty::os {

#if CASTY_OS_LINUX

bool wait_for_change(const std::uint32_t& word, std::uint32_t value,
                     std::chrono::nanoseconds deadline) noexcept {
  const std::int64_t at = std::max<std::int64_t>(deadline.count(), 0);
  timespec end{};
  end.tv_sec = at / 1'000'000'000;
  end.tv_nsec = at % 1'000'000'000;
  const timespec* const limit = deadline == std::chrono::nanoseconds::max() ? nullptr : &end;
  while (__atomic_load_n(&word, __ATOMIC_ACQUIRE) == value) {
    const long ended = ::syscall(SYS_futex, &word, FUTEX_WAIT_BITSET_PRIVATE, value, limit, nullptr,
                                 FUTEX_BITSET_MATCH_ANY);
    if (ended != 0 && errno == ETIMEDOUT) {
      return __atomic_load_n(&word, __ATOMIC_ACQUIRE) != value;
    }
  }
  return true;
}

void wake_waiters(const std::uint32_t& word) noexcept {
  ::syscall(SYS_futex, &word, FUTEX_WAKE_PRIVATE, INT32_MAX, nullptr, nullptr, 0);
}

#else

namespace {

// Words share a room by their addresses, so a thread may wake in vain.
struct alignas(128) waiting_room {
  std::mutex mutex;
  std::condition_variable has_changed;
};

constexpr unsigned room_bits = 8;
using waiting_rooms = std::array<waiting_room, std::size_t{1} << room_bits>;

// Never destroyed: threads may outlive static objects.
waiting_rooms& rooms() {
  static auto* const table = new waiting_rooms;
  return *table;
}

// A child process inherits the locks and the waiters of threads that it does not have.
[[gnu::constructor]] void renew_rooms_after_fork() {
  (void)rooms();
  call_around_fork({.in_child = [] { std::construct_at(&rooms()); }});
}

waiting_room& room_of(const std::uint32_t& word) noexcept {
  const std::uint64_t hash = reinterpret_cast<std::uintptr_t>(&word) * 0x9E3779B97F4A7C15U;
  return rooms()[hash >> (64 - room_bits)];
}

}  // namespace

bool wait_for_change(const std::uint32_t& word, std::uint32_t value,
                     std::chrono::nanoseconds deadline) noexcept {
  const auto differs = [&] { return __atomic_load_n(&word, __ATOMIC_ACQUIRE) != value; };
  waiting_room& room = room_of(word);
  std::unique_lock lock(room.mutex);
  if (deadline == std::chrono::nanoseconds::max()) {
    room.has_changed.wait(lock, differs);
    return true;
  }
  const std::chrono::steady_clock::time_point end(std::max(deadline, {}));
  return room.has_changed.wait_until(lock, end, differs);
}

void wake_waiters(const std::uint32_t& word) noexcept {
  waiting_room& room = room_of(word);
  // A thread that has read the old value holds the mutex until it sleeps.
  room.mutex.lock();
  room.mutex.unlock();
  room.has_changed.notify_all();
}

#endif

}  // namespace casty::os
