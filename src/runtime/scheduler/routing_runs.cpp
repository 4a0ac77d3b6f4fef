// The runs of a routing worker: by a worker that borrows it, and by its own thread, which stands
// in. runtime/messaging/borrowing.hpp has the rules.
#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/assert.hpp"
#include "runtime/messaging/borrowing.hpp"
#include "runtime/scheduler/worker_pool.hpp"

namespace casty::detail {

namespace {

// After this time, the borrower returns to its own actors, and the routing thread continues beside
// it. It is the longest turn of an actor, too.
constexpr std::int64_t borrowed_ns_max = 1'000'000;
// A borrower does not notify the routing thread when it frees the lock, so the thread polls.
constexpr duration lock_poll_interval = duration::milliseconds(1);
// If the scheduler chooses the turns, they take no time. One in so many ends a borrowed run.
constexpr std::uint64_t chosen_turns_a_run = 8;

}  // namespace

// The time counts for the routing worker, so it does not make the rounds of this worker look heavy.
void worker::run_owed_routing() noexcept {
  const std::int64_t began = now;
  while (!owed_routing.empty()) {
    worker_inbox& owed = owed_routing.take();
    if (now - began >= borrowed_ns_max) {
      wake_routing_thread(owed);
      continue;
    }
    if (!routing_lock::try_take(owed, routing_lock::borrowed)) {
      continue;  // its holder reads the inbox
    }
    worker& routing = *owed.owner;
    routing.borrower = this;
    routing.now = std::max(routing.now, now);
    set_current(&routing);
    const bool is_done = routing.run_borrowed(began + borrowed_ns_max);
    set_current(this);
    now = routing.now;
    routing.borrower = nullptr;
    if (!is_done) {
      owed.asleep.store(routing_lock::with_thread);
      system.platform.scheduler->wake(owed.number);
    } else if (!routing_lock::release(owed)) {
      request_routing(owed);
    }
  }
  round_began_ += now - began;
}

// False if the routing thread has to continue.
bool worker::run_borrowed(std::int64_t until) noexcept {
  CASTY_ASSERT(runnable_.empty(), "a free routing worker has no runnable actor");
  bool must_end = false;
  do {
    store(stats.busy_since, now);
    if (now >= stats.check_at && !chooses_) [[unlikely]] {
      run_checks(0);
    }
    if (is_turn_over()) {
      reset_interruption();
    }
    drain_inbox();
    has_used_memory_ = expire() || has_used_memory_;
    check_lap();
    if (!chooses_) {
      stats.lap.turns_left -= run_turns(turns_a_round_max);
    } else if (!runnable_.empty()) {
      run_chosen_turn();
      --stats.lap.turns_left;
    }
    const std::int64_t round_began = std::exchange(now, system.now().count());
    stats.busy_ns += static_cast<std::uint64_t>(now - round_began);
    ask_timeouts.begin_spans(now);
    must_end = shutting_down ||
               (chooses_ ? system.platform.random->next() % chosen_turns_a_run == 0 : now >= until);
  } while (!must_end && !(runnable_.empty() && inbox->empty()));
  store(stats.busy_since, worker_stats::resting);
  announce_idle();
  return !must_end && !has_timer_before_wake_up();
}

// Between the release and the return of the lock, this thread must not use the worker.
void worker::park_routing_thread(std::int64_t until) noexcept {
  set_in_io_callback(true);
  if (routing_lock::release(*inbox)) {
    system.platform.scheduler->park(number, duration::nanoseconds(until));
  }
  while (!routing_lock::try_take_back(*inbox)) {
    system.platform.scheduler->park(number, system.now() + lock_poll_interval);
  }
  set_in_io_callback(false);
  poll_io_at_ = 0;  // `park` has just polled
}

// The thread runs only when it was woken, or at its time. So a simulation notices a lost wake-up.
bool worker::advance_routing_thread() noexcept {
  const bool is_due = system.now().count() >= inbox->wakes_at.load();
  if (is_due ? !routing_lock::try_take_back(*inbox)
             : inbox->asleep.load() != routing_lock::with_thread) {
    return false;
  }
  if (advance()) {
    return true;
  }
  inbox->wakes_at.store(next_due());
  if (routing_lock::release(*inbox)) {
    return false;
  }
  return routing_lock::try_take_back(*inbox);
}

}  // namespace casty::detail
