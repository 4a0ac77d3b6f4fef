#include "core/fork_locks.hpp"

#include <cstddef>
#include <mutex>
#include <span>
#include <utility>
#include <vector>

#include "os/process.hpp"

namespace casty::detail {

namespace {

constinit std::mutex fork_locks_mutex;
constinit std::vector<fork_lock>* fork_locks = nullptr;  // never destroyed

void unlock_each(std::span<const fork_lock> locks) {
  for (const fork_lock& each : locks) {
    each.unlock(each.object);
  }
}

// Other threads nest these locks. Like `std::lock`, this waits for one only while it holds no
// other.
void lock_before_fork() {
  fork_locks_mutex.lock();
  const std::span locks(*fork_locks);
  for (;;) {
    locks[0].lock(locks[0].object);
    std::size_t held = 1;
    while (held < locks.size() && locks[held].try_lock(locks[held].object)) {
      ++held;
    }
    if (held == locks.size()) {
      return;
    }
    unlock_each(locks.first(held));
    std::swap(locks[0], locks[held]);
  }
}

void unlock_after_fork() {
  unlock_each(*fork_locks);
  fork_locks_mutex.unlock();
}

}  // namespace

void add_fork_lock(const fork_lock& added) {
  const std::lock_guard lock(fork_locks_mutex);
  if (fork_locks == nullptr) {
    fork_locks = new std::vector<fork_lock>;
    os::call_around_fork({&lock_before_fork, &unlock_after_fork, &unlock_after_fork});
  }
  fork_locks->push_back(added);
}

}  // namespace casty::detail
