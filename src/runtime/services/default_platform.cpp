#include "runtime/services/default_platform.hpp"

#include <algorithm>
#include <chrono>
#include <random>
#include <string>
#include <system_error>
#include <thread>

#include "casty/core/error.hpp"
#include "core/mix_bits.hpp"
#include "os/word_waits.hpp"
#include "runtime/memory/brief_wait.hpp"
#include "runtime/services/futex_word.hpp"
#include "runtime/services/processor_count.hpp"
#include "runtime/services/thread_name.hpp"

casty::duration casty::clock::wall_time() const noexcept {
  return std::chrono::system_clock::now().time_since_epoch();
}

namespace casty::detail {

namespace {

using steady = std::chrono::steady_clock;

// The most threads for blocking actors at one time. Further blocking actors share the workers.
constexpr unsigned dedicated_threads_max = 1024;
// The longest turn of an actor, unless a single message takes longer. Each turn of this
// length costs the worker a check of the clock, the inbox and the timers: some 100 ns.
constexpr duration turn_max = duration::milliseconds(1);
// The longest pause between two interruptions, while all workers are busy with messages that take
// long.
constexpr duration interruptions_max = duration::milliseconds(8);
// The same, while all workers keep parking. After a turn of 5 ms, actors would leave their worker.
constexpr duration parking_interruptions_max = duration::milliseconds(4);
// After a rest that was shorter than a turn, the interrupting thread skips so many rests. Each one
// costs a context switch, and a system call of a worker.
constexpr unsigned skipped_rests = 16;

}  // namespace

// A worker's thread parks at the futex `is_woken`, or in the I/O driver. A thread that wakes it may
// choose the wrong one, so both check `is_woken` first.
struct worker_thread {
  std::atomic<bool> is_in_io_driver{false};
  std::atomic<std::uint32_t> is_woken{0};
  std::atomic<std::int64_t> awake_since_ns{0};  // INT64_MAX while it is parked
  std::thread thread;
};

default_platform::default_platform(unsigned count)
    : shared_(count != 0 ? count : usable_processors()),
      seed_((std::uint64_t{std::random_device{}()} << 32) | std::random_device{}()) {
  threads_.resize(shared_ + dedicated_threads_max);
  for (unsigned each = 0; each < shared_; ++each) {
    threads_[each] = std::make_unique<worker_thread>();
  }
}

default_platform::~default_platform() = default;

duration default_platform::now() const noexcept { return steady::now().time_since_epoch(); }

std::uint64_t default_platform::next() noexcept {
  return mix_bits(seed_.fetch_add(0x9E3779B97F4A7C15U, std::memory_order_relaxed));
}

unsigned default_platform::workers() const noexcept { return shared_; }

void default_platform::run(unsigned worker) {
  running_.fetch_add(1, std::memory_order_acq_rel);
  try {
    threads_[worker]->thread = std::thread([this, worker] {
      if (worker < shared_) {
        name_this_thread("casty-work-", worker);
      } else {
        name_this_thread("casty-ded-", worker - shared_);
        attributes_.apply();
      }
      begin_work();
      loops_->run(worker);
      threads_[worker]->awake_since_ns.store(INT64_MAX, std::memory_order_relaxed);
      awake_.fetch_sub(1, std::memory_order_relaxed);
      running_.fetch_sub(1, std::memory_order_acq_rel);
      notify(word_of(running_));
    });
  } catch (...) {
    running_.fetch_sub(1, std::memory_order_acq_rel);
    throw;
  }
  started_.store(worker + 1, std::memory_order_release);
}

void default_platform::start(worker_loop& loops) {
  loops_ = &loops;
  interrupter_ = std::thread([this] {
    name_this_thread("casty-turns");
    interrupt_turns();
  });
  for (unsigned each = 0; each < shared_; ++each) {
    run(each);
  }
}

void default_platform::interrupt_turns() noexcept {
  duration pause = turn_max;
  for (unsigned skips = 0; has_ended_.load(std::memory_order_acquire) == 0;) {
    is_resting_.store(1, std::memory_order_seq_cst);
    if (skips != 0) {
      --skips;
    } else if (awake_.load(std::memory_order_seq_cst) == 0) {
      const duration began = now();
      wait(word_of(is_resting_), 1, duration::max());
      skips = now() - began < turn_max ? skipped_rests : 0;
      if (now() - began > parking_interruptions_max) {
        pause = turn_max;  // rare work causes one interruption, however long the pause is
      }
    }
    is_resting_.store(0, std::memory_order_relaxed);
    if (!wait(word_of(has_ended_), 0, now() + pause)) {
      const bool has_effect = loops_->interrupt_turns();
      if (have_all_parked_since(now() - turn_max)) {
        pause = parking_interruptions_max;
      } else {
        pause = has_effect ? turn_max : std::min(pause + pause, interruptions_max);
      }
    }
  }
}

bool default_platform::have_all_parked_since(duration time) const noexcept {
  return std::all_of(threads_.begin(), threads_.begin() + started_.load(std::memory_order_acquire),
                     [time](const auto& each) {
                       return each->awake_since_ns.load(std::memory_order_relaxed) > time.count();
                     });
}

void default_platform::begin_work() noexcept {
  awake_.fetch_add(1, std::memory_order_seq_cst);
  if (is_resting_.load(std::memory_order_seq_cst) != 0 &&
      is_resting_.exchange(0, std::memory_order_seq_cst) != 0) {
    notify(word_of(is_resting_));
  }
}

// Numbers are consecutive, and each is taken under the system's lock.
bool default_platform::add(unsigned worker) {
  if (worker >= threads_.size()) {
    return false;
  }
  try {
    threads_[worker] = std::make_unique<worker_thread>();
    run(worker);
  } catch (const std::exception& failure) {
    threads_[worker].reset();
    throw error(errc::unavailable,
                std::string("cannot start a thread for a blocking actor: ") + failure.what() +
                    "; raise the limit of threads (ulimit -u, or pids.max of a container), or run "
                    "fewer blocking actors");
  }
  return true;
}

bool default_platform::stop(duration until) noexcept {
  for (std::uint32_t left = running_.load(std::memory_order_acquire); left != 0;
       left = running_.load(std::memory_order_acquire)) {
    if (!wait(word_of(running_), left, until)) {
      break;
    }
  }
  const bool ended = running_.load(std::memory_order_acquire) == 0;
  has_ended_.store(1, std::memory_order_release);
  notify(word_of(has_ended_));
  begin_work();
  if (interrupter_.joinable()) {
    interrupter_.join();
  }
  for (const auto& each : threads_) {
    if (each != nullptr && each->thread.joinable()) {
      ended ? each->thread.join() : each->thread.detach();
    }
  }
  return ended;
}

void default_platform::wake(unsigned worker) noexcept {
  worker_thread& woken = *threads_[worker];
  woken.is_woken.store(1, std::memory_order_seq_cst);
  if (!woken.is_in_io_driver.load(std::memory_order_seq_cst)) {
    futex_notify(word_of(woken.is_woken));
    return;
  }
  io_driver_in_use_.fetch_add(1, std::memory_order_seq_cst);
  if (io_driver* const from = io_driver_.load(std::memory_order_seq_cst)) {
    from->interrupt();
  }
  io_driver_in_use_.fetch_sub(1, std::memory_order_seq_cst);
}

void default_platform::set_io_driver(io_driver* from) noexcept {
  io_driver* const previous = io_driver_.exchange(from, std::memory_order_seq_cst);
  if (previous == nullptr) {
    return;
  }
  wait_briefly([&] {
    const bool is_in_use = io_driver_in_use_.load(std::memory_order_seq_cst) != 0;
    if (is_in_use) {
      previous->interrupt();
    }
    return !is_in_use;
  });
}

void default_platform::pass_io_driver_to(unsigned worker) noexcept {
  io_worker_.store(worker, std::memory_order_release);
  wake(worker);
}

bool default_platform::has_io_driver() const noexcept {
  return io_driver_.load(std::memory_order_relaxed) != nullptr;
}

void default_platform::poll() noexcept {
  if (!has_io_driver()) {
    return;
  }
  io_driver_in_use_.fetch_add(1, std::memory_order_seq_cst);
  if (io_driver* const from = io_driver_.load(std::memory_order_seq_cst)) {
    from->poll();
  }
  io_driver_in_use_.fetch_sub(1, std::memory_order_seq_cst);
}

// Waits in the I/O driver. False if there is none.
bool default_platform::wait_for_io(worker_thread& thread, duration until) noexcept {
  if (!has_io_driver()) {
    return false;
  }
  bool has_waited = true;
  io_driver_in_use_.fetch_add(1, std::memory_order_seq_cst);
  thread.is_in_io_driver.store(true, std::memory_order_seq_cst);
  if (thread.is_woken.load(std::memory_order_seq_cst) == 0) {
    io_driver* const from = io_driver_.load(std::memory_order_seq_cst);
    has_waited = from != nullptr && from->wait(until);
  }
  thread.is_in_io_driver.store(false, std::memory_order_seq_cst);
  io_driver_in_use_.fetch_sub(1, std::memory_order_seq_cst);
  return has_waited;
}

void default_platform::park(unsigned worker, duration until) noexcept {
  awake_.fetch_sub(1, std::memory_order_relaxed);
  worker_thread& thread = *threads_[worker];
  thread.awake_since_ns.store(INT64_MAX, std::memory_order_relaxed);
  if (worker != io_worker_.load(std::memory_order_acquire) || !wait_for_io(thread, until)) {
    futex_wait(word_of(thread.is_woken), 0, until);
  }
  thread.awake_since_ns.store(now().count(), std::memory_order_relaxed);
  thread.is_woken.exchange(0, std::memory_order_seq_cst);
  begin_work();
}

bool default_platform::wait(const std::uint32_t& word, std::uint32_t value,
                            duration until) noexcept {
  return loop_thread::caller_has_duties() ? loop_waits_.wait(word, value, until)
                                          : futex_wait(word, value, until);
}

void default_platform::notify(const std::uint32_t& word) noexcept {
  loop_waits_.notify(word);
  futex_notify(word);
}

bool futex_wait(const std::uint32_t& word, std::uint32_t value, duration until) noexcept {
  return os::wait_for_change(word, value, std::chrono::nanoseconds(until.count()));
}

void futex_notify(const std::uint32_t& word) noexcept { os::wake_waiters(word); }

}  // namespace casty::detail
