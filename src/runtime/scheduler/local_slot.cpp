#include "runtime/scheduler/local_slot.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "runtime/messaging/delivery.hpp"
#include "runtime/scheduler/suspended_handlers.hpp"
#include "runtime/scheduler/worker_pool.hpp"
#include "runtime/services/futex_word.hpp"

namespace casty::detail {

namespace {

// Even with a shorter `shutdown_deadline`, a loop gets time to stop its actors on their own thread.
constexpr duration stop_timeout_min = duration::seconds(2);
// The budget of the runs that casty starts itself, as long as a turn on a shared worker.
constexpr duration served_budget = duration::milliseconds(1);
// Turns take no virtual time, so each one counts with this time against a budget.
constexpr std::int64_t stepped_turn_ns = 1000;
constexpr std::int64_t stepped_turns_max = 1'000'000;

struct alarm_request : worker_call {
  local_slot* slot;
};

void log_unlocked(std::unique_lock<std::mutex>& lock, worker_inbox& inbox, log_level level,
                  std::string_view text) noexcept {
  lock.unlock();
  use_system_of(inbox, [&](system_services& system) { system.log.write(level, text, {}); });
  lock.lock();
}

}  // namespace

local_slot::local_slot(worker& served, worker_inbox& timekeeper) noexcept
    : inbox_(*served.inbox),
      timekeeper_(timekeeper),
      is_stepped_(served.system.platform.scheduler->chooses()),
      worker_(&served) {
  alarm_.slot = this;
  alarm_.on_expired = [](worker& keeper, worker_timer& expired) noexcept {
    static_cast<alarm&>(expired).slot->on_alarm(keeper);
  };
  inbox_.listener = this;
  inbox_.asleep.store(is_stepped_ ? 0 : 1);
}

bool local_slot::open(std::uint64_t id, std::shared_ptr<local_wake> wake_call, bool binds_caller,
                      duration stop_timeout) {
  const slot_lock lock(mutex_);
  if (id_ != 0) {
    return false;
  }
  if (binds_caller && !is_stepped_) {
    bind_caller();
  }
  tenant_.waker = loop_waker(std::move(wake_call));
  tenant_.stop_timeout = std::max(stop_timeout, stop_timeout_min);
  id_ = id;
  return true;
}

void local_slot::bind_caller() {
  std::shared_ptr<loop_thread> thread = loop_thread::of_caller();
  thread->add(shared_from_this());
  tenant_.thread = std::move(thread);
}

bool local_slot::is_own_thread() const noexcept {
  return tenant_.thread != nullptr && tenant_.thread.get() == loop_thread::current();
}

bool local_slot::has_actors() const noexcept {
  return worker_->first_top != 0 || !worker_->runnable().empty() || inbox_.expects_actors();
}

bool local_slot::has_work() const noexcept {
  return !inbox_.empty() || !worker_->runnable().empty() || tenant_.state == phase::closing ||
         (tenant_.state != phase::open && !worker_->shutting_down);
}

bool local_slot::is_due() const noexcept {
  return !inbox_.empty() || inbox_.due_at.load() <= loop_thread::now().count();
}

// True if the caller would wait in vain for the next run. A silent loop may only be busy, so
// no time span proves that.
bool local_slot::is_neglected() const noexcept {
  if (is_stepped_ || is_running() || is_own_thread()) {
    return runner_ == std::this_thread::get_id();  // one of its handlers destroys the system
  }
  return tenant_.thread != nullptr && tenant_.thread->has_ended();
}

bool local_slot::has_stop_work() const noexcept {
  return !is_running() && (!worker_->shutting_down || !worker_->runnable().empty());
}

bool local_slot::is_run_by_timekeeper() const noexcept {
  return tenant_.state == phase::orphaned || !has_actors();
}

std::int64_t local_slot::next_alarm() const noexcept {
  const std::int64_t due = inbox_.due_at;
  return is_run_by_timekeeper() ? due : tenant_.waker.next_request(due);
}

void local_slot::settle() noexcept {
  if (worker_ == nullptr || is_running()) {
    return;
  }
  if (tenant_.state != phase::open && !has_actors()) {
    vacate();
  }
  if (is_stepped_) {
    return;
  }
  inbox_.asleep.store(1);  // before the check of the inbox: see `worker_inbox`
  if (has_work()) {
    inbox_.asleep.store(0);
    inbox_.due_at = std::min(inbox_.due_at.load(), loop_thread::now().count());
  } else {
    inbox_.due_at = worker_->next_due();
  }
  // Also for a timer: the thread may be about to sleep until a time that it has read earlier.
  if (tenant_.thread != nullptr) {
    tenant_.thread->signal();
  }
  if (next_alarm() < alarm_at_) {
    alarm_at_ = INT64_MIN;
    const auto arrive = [](worker& keeper, cell* /*actor*/, worker_call& call) {
      static_cast<alarm_request&>(call).slot->on_alarm(keeper);
    };
    send_to(timekeeper_, make_system_message<alarm_request>(system_message::call, actor_handle{},
                                                            worker_call{arrive}, this));
  }
}

void local_slot::vacate() noexcept {
  CASTY_ASSERT(worker_->migrated_in == 0, "no actor migrates to or from a local worker");
  worker_->shutting_down = false;
  inbox_.migrations.store(0);
  polling_thread_ = nullptr;
  id_ = 0;
  ++stops_;
  if (tenant_.thread != nullptr) {
    tenant_.thread->signal();
  }
  tenant_ = {};
}

void local_slot::wake() noexcept {
  const slot_lock lock(mutex_);
  settle();
}

void local_slot::on_alarm(worker& timekeeper) noexcept {
  slot_lock lock(mutex_);
  timer_wheel::cancel(alarm_);
  alarm_at_ = INT64_MAX;
  const std::int64_t due = worker_ == nullptr || is_running() ? INT64_MAX : next_alarm();
  if (due == INT64_MAX) {
    return;
  }
  if (due > loop_thread::now().count()) {
    alarm_at_ = due;
    alarm_.due = due;
    timekeeper.timers.set(alarm_);
  } else if (is_run_by_timekeeper()) {
    run_once(lock, served_budget, tenant_.state == phase::orphaned);
  } else {
    request_run(lock);
  }
}

void local_slot::request_run(slot_lock& lock) noexcept {
  if (tenant_.waker.request_run(lock)) {
    settle();
  }
}

// False if a stepped worker had nothing to do.
bool local_slot::run_once(slot_lock& lock, duration budget, bool runs_turns) noexcept {
  CASTY_ASSERT(worker_ != nullptr && !is_running(), "one thread at a time runs a local worker");
  worker& served = *worker_;
  const bool begins_stop = tenant_.state != phase::open && !served.shutting_down;
  runner_ = std::this_thread::get_id();
  run_deadline_ = (served.system.now() + budget).count();
  inbox_.asleep.store(0);
  inbox_.due_at = INT64_MAX;
  lock.unlock();
  if (begins_stop) {
    served.stop_local_actors();
  }
  bool has_worked = true;
  if (is_stepped_) {
    has_worked = served.advance();
  } else {
    served.run_local(run_deadline_, runs_turns);
  }
  lock.lock();
  runner_ = {};
  run_ended_.notify_all();
  worker_pool& pool = pool_of(served.system);
  if (has_worked && !has_work() && pool.watching_idle.load() != 0) {
    pool.idle.fetch_add(1);
    pool.platform.scheduler->notify(word_of(pool.idle));
  }
  settle();
  leave_if_detached(lock);
  return has_worked;
}

void local_slot::run_and_close(slot_lock& lock, duration budget) noexcept {
  run_once(lock, budget, true);
  if (tenant_.state == phase::closing) {
    tenant_.state = phase::stopping;
    await_stop(lock);
  }
}

bool local_slot::step() noexcept {
  slot_lock lock(mutex_);
  return worker_ != nullptr && !is_running() && run_once(lock, {}, true);
}

std::optional<duration> local_slot::serve() noexcept {
  slot_lock lock(mutex_);
  if (is_own_thread() && !is_running() && is_due()) {
    run_and_close(lock, served_budget);
  }
  return is_own_thread() ? std::optional(duration::nanoseconds(inbox_.due_at)) : std::nullopt;
}

bool local_slot::run_for(std::uint64_t id, duration budget) {
  // A loop that polls an idle worker must not keep the mutex from senders.
  const loop_thread* const poller = polling_thread_;
  if (id_ != id || (poller != nullptr && poller == loop_thread::current() && !is_due())) {
    return false;
  }
  refuse_system_thread();
  if (is_stepped_) {
    return step_for(id, budget);
  }
  slot_lock lock(mutex_);
  if (id_ == id && tenant_.thread == nullptr && tenant_.state != phase::orphaned) {
    bind_caller();
  }
  if (id_ == id && !is_own_thread() && tenant_.state == phase::open) {
    throw error(errc::bad_argument,
                "the local_worker belongs to another thread; run it on one thread only, and set "
                "bind_on_first_run if another thread constructs it");
  }
  const auto may_run = [&] { return id_ == id && is_own_thread(); };
  // The timekeeper may be draining the inbox.
  run_ended_.wait(
      lock, [&] { return !may_run() || !is_running() || runner_ == std::this_thread::get_id(); });
  if (!may_run()) {
    return false;
  }
  tenant_.waker.note_run();
  polling_thread_ = tenant_.waker.has_function() ? nullptr : tenant_.thread.get();
  if (is_running() || !is_due()) {
    settle();
    return false;
  }
  run_and_close(lock, budget);
  return id_ == id && !is_running() && is_due();
}

bool local_slot::repeat_request(std::uint64_t id) noexcept {
  const slot_lock lock(mutex_);
  const bool is_first = id_ == id && tenant_.waker.note_refused_run();
  settle();
  return is_first;
}

void local_slot::run(std::uint64_t id) {
  if (worker::is_worker_thread()) {
    throw error(errc::would_block, "an actor cannot call local_worker::run()");
  }
  if (is_stepped_) {
    step_until_stopped(id, duration::max());
    return;
  }
  run_for(id, served_budget);
  // If another thread has taken over the stop, this thread gets no signal at its end.
  const auto is_over = [&] {
    const slot_lock lock(mutex_);
    return id_ != id || !is_own_thread();
  };
  loop_thread::of_caller()->serve_until(is_over, duration::max());
}

// An idle call lets the budget pass in virtual time. Otherwise a loop that waits for a timer, or
// for an actor of another worker, would never end.
bool local_slot::step_for(std::uint64_t id, duration budget) noexcept {
  const auto turns_max =
      std::clamp<std::int64_t>(budget.count() / stepped_turn_ns, 1, stepped_turns_max);
  std::int64_t turns = 0;
  while (turns != turns_max && id_ == id && !worker_->system.is_killed && step()) {
    ++turns;
  }
  if (turns == 0 && !worker::is_worker_thread()) {
    step_until_stopped(id, std::max(budget, duration::nanoseconds(stepped_turn_ns)));
  }
  return turns == turns_max && id_ == id && has_work();
}

void local_slot::step_until_stopped(std::uint64_t id, duration timeout) noexcept {
  if (id_ == id) {
    const system_services& system = worker_->system;
    system.platform.scheduler->wait(word_of(stops_), stops_, system.now() + timeout);
  }
}

void local_slot::stop(std::uint64_t id) noexcept {
  const slot_lock lock(mutex_);
  if (id == 0 || id_ != id || tenant_.state != phase::open) {
    return;
  }
  tenant_.state = phase::stopping;
  run_deadline_ = INT64_MIN;
  worker_->interrupt_turn();
  settle();
}

void local_slot::close(std::uint64_t id) noexcept {
  stop(id);
  if (is_stepped_) {
    while (id_ == id && step()) {
    }
    if (!worker::is_worker_thread()) {
      step_until_stopped(id, tenant_.stop_timeout);
    }
    return;
  }
  slot_lock lock(mutex_);
  if (id_ != id) {
    return;
  }
  if (runner_ == std::this_thread::get_id()) {
    tenant_.state = is_own_thread() ? phase::closing : phase::orphaned;
    return;
  }
  if (worker::is_worker_thread() && !is_own_thread()) {
    tenant_.state = phase::closing;
    settle();
  }
  await_stop(lock);
}

void local_slot::take_over(slot_lock& lock) {
  const std::shared_ptr<loop_thread> previous = tenant_.thread;
  bind_caller();
  tenant_.state = phase::stopping;
  if (previous != nullptr && !previous->has_ended()) {
    previous->signal();
    log_unlocked(lock, inbox_, log_level::error,
                 "the thread of a local_worker did not run it before the deadline, so its actors "
                 "stop on the thread that destroys it; destroy it on its own thread");
  }
}

// NOLINTNEXTLINE(bugprone-exception-escape): a stop cannot continue without memory
void local_slot::await_stop(slot_lock& lock) noexcept {
  const std::uint64_t id = id_;
  duration deadline = loop_thread::now() + tenant_.stop_timeout;
  while (id_ == id && tenant_.state != phase::orphaned) {
    const duration now = loop_thread::now();
    const bool is_late = now >= deadline;
    const bool is_ready = !is_running() && is_due();
    if (!is_own_thread() && tenant_.awaits_children) {
      return;  // they may need the worker of the calling handler
    }
    if (tenant_.thread == nullptr || is_neglected() || (is_late && is_ready && !is_own_thread())) {
      deadline = now + tenant_.stop_timeout;
      take_over(lock);
    } else if (is_own_thread() && (is_late ? has_stop_work() : is_ready)) {
      run_once(lock, served_budget, true);
    } else if (is_late) {
      break;
    } else if (is_ready && current_inbox == &timekeeper_ && !is_run_by_timekeeper() &&
               next_alarm() <= now.count()) {
      request_run(lock);  // this wait delays the alarm
    } else {
      tenant_.awaits_children = is_own_thread() && !is_running();
      lock.unlock();
      loop_thread::serve_briefly();
      lock.lock();
    }
  }
  if (id_ == id && tenant_.state != phase::orphaned) {
    tenant_.state = phase::orphaned;
    if (const std::shared_ptr<loop_thread> previous = std::exchange(tenant_.thread, nullptr)) {
      previous->signal();
    }
    settle();
    log_unlocked(lock, inbox_, log_level::error,
                 "the actors of a local_worker did not stop before the deadline, they will stop on "
                 "a thread of the system");
  }
}

worker* local_slot::announce_spawn(std::uint64_t id) noexcept {
  const slot_lock lock(mutex_);
  return id_ == id && tenant_.state == phase::open && inbox_.announce_actors() ? worker_ : nullptr;
}

worker* local_slot::attended_worker() noexcept {
  const slot_lock lock(mutex_);
  const bool has_thread = (is_stepped_ || tenant_.thread != nullptr) && !is_neglected();
  return id_ != 0 && tenant_.state == phase::open && has_thread ? worker_ : nullptr;
}

std::optional<worker_count> local_slot::count(duration sleep_limit) noexcept {
  const slot_lock lock(mutex_);
  if (worker_ == nullptr || (is_running() && !is_neglected())) {
    return std::nullopt;
  }
  worker_count counted = worker_->exchanged;
  if (worker_->system.is_terminating && is_neglected()) {  // waiting would not help its messages
    for (const envelope* each = inbox_.newest(); each != nullptr; each = each->next) {
      counted.received += (each->flags & envelope::from_outside) == 0 ? 1 : 0;
    }
    return counted;
  }
  counted.waiting = worker_->left_to_do() - messages_of_sleepers(*worker_, sleep_limit);
  return has_work() ? std::nullopt : std::optional(counted);
}

// NOLINTNEXTLINE(bugprone-exception-escape): a stop cannot continue without memory
bool local_slot::continue_termination() noexcept {
  const slot_lock lock(mutex_);
  if (id_ == 0 || is_stepped_) {
    return false;
  }
  if (!is_running() && tenant_.state != phase::orphaned &&
      (tenant_.thread == nullptr || tenant_.thread->has_ended())) {
    bind_caller();
  }
  return !is_neglected();
}

bool local_slot::detach() noexcept {
  slot_lock lock(mutex_);
  is_detached_ = true;
  leave_if_detached(lock);
  return worker_ == nullptr;
}

void local_slot::leave_if_detached(slot_lock& lock) noexcept {
  if (is_detached_ && id_ == 0 && !is_running()) {
    worker* const ended = std::exchange(worker_, nullptr);
    lock.unlock();
    ended->leave();
    lock.lock();
  }
}

}  // namespace casty::detail
