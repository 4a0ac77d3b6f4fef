#include "net/transport/event_loop.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>

#include "os/files.hpp"

namespace casty::net {

namespace {

namespace asio = boost::asio;
using steady = std::chrono::steady_clock;

// Rounds of posted tasks before events are handled.
constexpr int rounds_max = 8;
// The most events per poll: each may bring 64 KiB of messages, while actors wait.
constexpr int events_max = 8;
// A thread that polls less often leaves the loop to its owner.
constexpr duration frequent_poll_interval = std::chrono::microseconds(200);
// Longer than a round trip over the loopback interface, see bench_remote_ping_pong.
constexpr std::chrono::microseconds spin_time{50};
constexpr unsigned spin_backoff_max = 1024;

thread_local const event_loop* current_loop = nullptr;

steady::time_point point_of(duration time) noexcept {
  return steady::time_point(std::chrono::nanoseconds(time.count()));
}

}  // namespace

// A thread that waits sets `is_waiting_`, then checks for tasks and interrupts. A thread that posts
// a task, or interrupts, reads `is_waiting_` afterwards. So at least one of them sees the other.
void event_loop::post(std::function<void()> task) {
  {
    const std::lock_guard lock(mutex_);
    calls_.push_back(std::move(task));
  }
  if (!has_calls_.exchange(true, std::memory_order_seq_cst)) {
    wake();
  }
}

void event_loop::wake() noexcept {
  if (current_loop != this && is_waiting_.load(std::memory_order_seq_cst)) {
    asio::post(context_, [] {});
  }
}

// Runs the tasks that are there now, but not the tasks that they post.
bool event_loop::run_calls() {
  bool any = false;
  if (has_calls_.exchange(false, std::memory_order_seq_cst)) {
    {
      const std::lock_guard lock(mutex_);
      running_.swap(calls_);
    }
    for (const auto& each : running_) {
      each();
    }
    running_.clear();
    any = true;
  }
  running_tasks_.swap(deferred_);
  for (const auto& each : running_tasks_) {
    each->run();
    any = true;
  }
  running_tasks_.clear();
  return any;
}

void event_loop::prepare_poll() {
  running_tasks_.swap(before_poll_);
  for (const auto& each : running_tasks_) {
    each->run();
  }
  running_tasks_.clear();
}

// A reply from a nearby process often arrives sooner than a sleeping thread wakes. But spinning is
// wasted for distant peers, and delays a peer that needs the same core. So each failure doubles the
// number of waits without it.
bool event_loop::spin_for_event() {
  if (waits_until_spin_ != 0) {
    --waits_until_spin_;
    return false;
  }
  for (const steady::time_point end = steady::now() + spin_time; steady::now() < end;) {
    if (context_.poll_one() != 0) {
      spin_backoff_ -= (spin_backoff_ + 31) / 32;
      return true;
    }
  }
  waits_until_spin_ = spin_backoff_ = std::min(2 * spin_backoff_ + 1, spin_backoff_max);
  return false;
}

// Waits for one event, unless there is something to do already, or the wait is cancelled.
template <class CalledOff>
void event_loop::run_some(duration until, CalledOff is_called_off) {
  const os::file_ban ban;
  current_loop = this;
  bool has_more = true;
  for (int rounds = 0; rounds < rounds_max && has_more; ++rounds) {
    has_more = run_calls();
  }
  prepare_poll();
  wake_at(until);
  is_waiting_.store(true, std::memory_order_seq_cst);
  if (has_more || has_calls_.load(std::memory_order_seq_cst) || is_called_off()) {
    run_ready();
  } else {
    if (!spin_for_event()) {
      context_.run_one();
    }
    if (batched_waits_ != 0) {
      --batched_waits_;
      run_ready();
    }
  }
  is_waiting_.store(false, std::memory_order_relaxed);
  run_calls();
  current_loop = nullptr;
}

// Ends the wait at `until`. The timer stays set over several waits, which is cheaper than a timer
// for each wait. A timer that expires too early does no harm.
void event_loop::wake_at(duration until) {
  if (until >= wakes_at_) {
    return;
  }
  wakes_at_ = until;
  timer_.expires_at(point_of(until));
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (!error) {
      wakes_at_ = duration::max();
    }
  });
}

void event_loop::run() {
  const auto work = asio::make_work_guard(context_);
  is_running_.store(true, std::memory_order_release);
  while (ownership_.take_as_owner()) {
    while (!ownership_.is_wanted() && !context_.stopped()) {
      run_some(duration::max(), [this] { return ownership_.is_wanted(); });
    }
    ownership_.give_back_as_owner();
  }
  is_running_.store(false, std::memory_order_release);
}

void event_loop::run_for(duration span) {
  const auto work = asio::make_work_guard(context_);
  const duration until = steady::now().time_since_epoch() + span;
  context_.restart();
  do {
    run_some(until, [] { return false; });
  } while (!context_.stopped() && duration(steady::now().time_since_epoch()) < until);
}

void event_loop::stop() noexcept {
  context_.stop();
  ownership_.end();
}

bool event_loop::poll() noexcept {
  if (!is_running_.load(std::memory_order_acquire) || !ownership_.try_take_as_guest()) {
    return false;
  }
  const os::file_ban ban;
  const duration now = steady::now().time_since_epoch();
  const bool is_often = now - std::exchange(polled_at_, now) <= frequent_poll_interval;
  const bool has_called = !context_.stopped() && run_calls();
  prepare_poll();
  const bool was_any = run_ready();
  ownership_.give_back(is_often);
  return has_called || was_any;
}

bool event_loop::run_ready() {
  int events = 0;
  while (events < events_max && context_.poll_one() != 0) {
    ++events;
  }
  return events != 0;
}

bool event_loop::wait(duration until) noexcept {
  if (!is_running_.load(std::memory_order_acquire)) {
    return false;
  }
  if (!ownership_.try_take_as_guest()) {
    if (!ownership_.is_owners()) {
      return false;
    }
    if (!take_from_owner(until)) {
      is_interrupted_.store(false, std::memory_order_relaxed);
      return true;  // the owner has handled the events during this wait
    }
  }
  if (context_.stopped()) {
    ownership_.give_back(true);
    return false;
  }
  run_some(until, [this] { return is_interrupted_.load(std::memory_order_seq_cst); });
  is_interrupted_.store(false, std::memory_order_relaxed);  // the interrupt ends with this wait
  const bool is_running = !context_.stopped();
  ownership_.give_back(true);
  return is_running;
}

// The guest sleeps, so that an interrupt ends its wait at once. Each `sched_yield` would cost it a
// time slice on a busy machine, while messages wait in its inbox.
bool event_loop::take_from_owner(duration until) noexcept {
  ownership_.want();
  wake();
  ownership_.wait_for_owner(point_of(until), is_interrupted_);
  return ownership_.try_take_as_guest();
}

void event_loop::interrupt() noexcept {
  is_interrupted_.store(true, std::memory_order_seq_cst);
  wake();
  ownership_.wake_guests();
}

}  // namespace casty::net
