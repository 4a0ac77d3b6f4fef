#include "runtime/system/engine.hpp"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "casty/config/settings.hpp"
#include "runtime/memory/brief_wait.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/scheduler/suspended_handlers.hpp"
#include "runtime/services/default_platform.hpp"
#include "runtime/services/futex_word.hpp"
#include "runtime/services/printable_text.hpp"
#include "runtime/system/accepted_work.hpp"
#include "runtime/system/ordered_stop.hpp"
#include "runtime/system/sanitizer_check.hpp"
#include "runtime/system/signal_wait.hpp"

namespace casty::detail {

namespace {

constexpr duration loop_check_interval = duration::milliseconds(50);

// The holder of the mutex may be waiting for the local workers of this thread.
[[nodiscard]] std::unique_lock<std::mutex> lock_while_serving(std::mutex& mutex) {
  while (loop_thread::caller_has_duties()) {
    if (mutex.try_lock()) {
      return {mutex, std::adopt_lock};
    }
    loop_thread::serve_briefly();
  }
  return std::unique_lock(mutex);
}

[[nodiscard]] duration eighths_of(duration whole, std::int64_t count) noexcept {
  return duration::nanoseconds(whole.count() / 8 * count);
}

[[nodiscard]] std::int64_t messages_in_shards(system_services& system) {
  std::int64_t sum = 0;
  for (const std::weak_ptr<entity_meter>& each : system.measures.entity_types.get()) {
    if (const auto meter = each.lock()) {
      sum += meter->waiting;
    }
  }
  return sum;
}

}  // namespace

engine::engine(const system_options& options, const casty::platform& requested)
    : engine(options, requested, settings_of(options)) {}

engine::engine(const system_options& options, const casty::platform& requested,
               const system_setup& settled)
    : worker_pool(settled.name, options.config, requested, settled.log, options.log_to),
      shutdown_deadline(settled.shutdown_deadline),
      drain_timeout(settled.drain_timeout) {
  if (!is_system_name(name)) {
    throw error(errc::bad_name, quoted_name(name) +
                                    " is not a valid name of a system; use 1 to 127 ASCII letters, "
                                    "digits, '-', '_' and '.'");
  }
  constexpr unsigned workers_max = 1024;
  if (options.workers > workers_max) {
    throw error(errc::bad_argument, "system_options.workers must be at most 1024");
  }
  if (platform.clock == nullptr || platform.scheduler == nullptr || platform.random == nullptr) {
    check_thread_sanitizer();
    let_signals_end_first_process();
    owned_platform = std::make_shared<default_platform>(settled.workers);
    platform = owned_platform->as_platform();
  } else if (options.workers != 0) {
    throw error(errc::bad_argument,
                "system_options.workers must be 0: the given scheduler determines the number");
  }
  if (const configuration* const file = options.config.get()) {
    for (const std::string& each : file->warnings) {
      log.write(log_level::warning, "the configuration may not have the intended effect",
                {{"reason", each}});
    }
  }
  start_workers();
}

engine::~engine() = default;

bool engine::drain(duration deadline) {
  if (worker::is_worker_thread()) {
    throw error(errc::would_block, "an actor cannot call drain()");
  }
  if (terminated.load(std::memory_order_acquire)) {
    return true;
  }
  const bool is_quiet = rest_within(deadline, duration::max());
  if (!is_quiet) {
    log_busy();
  }
  return is_quiet;
}

bool engine::rest_within(duration timeout, duration sleep_limit) {
  const duration until = now() + timeout;
  watching_idle.fetch_add(1, std::memory_order_seq_cst);
  bool is_quiet = false;
  for (bool in_time = true; in_time && !is_quiet;) {
    const std::uint32_t seen = idle.load(std::memory_order_seq_cst);
    is_quiet = worker_pool::is_quiet(until, sleep_limit);
    if (!is_quiet) {
      // No notification tells a termination that the thread of a local worker has ended.
      const bool checks_loops = is_terminating && owned_platform != nullptr && !locals->empty();
      const duration next = checks_loops ? std::min(until, now() + loop_check_interval) : until;
      in_time =
          (platform.scheduler->wait(word_of(idle), seen, next) || next < until) && now() <= until;
    }
  }
  watching_idle.fetch_sub(1, std::memory_order_seq_cst);
  return is_quiet;
}

// Waits for suspended handlers, and logs the ones that take long. A reply can still arrive from any
// thread. But the end of a sleep is known, so handlers that sleep beyond the timeout are not waited
// for.
void engine::finish_handlers(duration timeout) {
  constexpr duration unnamed_max = duration::seconds(1);
  const duration until = now() + timeout;
  bool is_quiet = rest_within(std::min(timeout, unnamed_max), until);
  if (!is_quiet && now() < until) {
    log_busy_once();
    is_quiet = rest_within(until - now(), until);
  }
  if (!is_quiet) {
    termination.is_cut_short = true;
  }
}

void engine::log_busy_once() {
  if (!std::exchange(has_logged_busy_, true)) {
    log_busy();
  }
}

// A worker that runs a long handler logs its suspended handlers afterwards.
void engine::log_busy() {
  for (const worker* each : all_workers()) {
    if (const cell* busy = load(each->running); busy != nullptr && performer_on(*each).empty()) {
      log.write(log_level::warning, "the system waits for a running handler", {},
                any_ref(handle_of(busy)).path());
    }
    send_to(*each->inbox,
            make_system_message<worker_call>(system_message::call, actor_handle{}, &log_suspended));
  }
}

void engine::log_unstopped(const std::vector<worker*>& all_workers,
                           duration deadline) const noexcept {
  bool is_named = false;
  for (const worker* each : all_workers) {
    if (const cell* stuck = load(each->running)) {
      is_named = true;
      log.write(log_level::error,
                "actor did not stop before the deadline, its thread continues to run",
                {{"deadline_ms", deadline.count() / 1'000'000}}, any_ref(handle_of(stuck)).path());
    }
  }
  if (!is_named) {
    log.write(log_level::error,
              "the system did not terminate before the deadline, its threads continue to run",
              {{"deadline_ms", deadline.count() / 1'000'000}});
  }
}

std::string engine::performer_on(const worker& thread) {
  const cell* const running = load(thread.running);
  if (running == nullptr || thread.use != worker_use::dedicated) {
    return {};
  }
  const std::string label = names.label_of(number_of(running)).value_or("");
  return label.starts_with(performer_label) ? label : "";
}

bool engine::leaves_only_performers(const std::vector<worker*>& all_workers) {
  std::size_t finished = ended_workers();
  std::vector<std::string> performers;
  for (const worker* each : all_workers) {
    if (std::string label = performer_on(*each); !label.empty()) {
      performers.push_back(std::move(label));
    }
    finished += each->use == worker_use::timers || each->use == worker_use::local ? 1U : 0U;
  }
  if (performers.empty() || finished + performers.size() < all_workers.size()) {
    return false;
  }
  log.write(log_level::warning,
            "performers have not returned before the deadline, and their threads continue to run",
            {{"threads", performers.size()}, {"example", performers.front()}});
  return true;
}

// Both need the shards of this node, so they end before it leaves its cluster.
duration engine::finish_calls_and_jobs(duration timeout) {
  const duration since = now();
  calls.begin_stop();
  const node_link* const link = node.load(std::memory_order_acquire);
  if (link != nullptr && link->finish_jobs && link->finish_jobs(timeout)) {
    finish_handlers(std::max(since + timeout - now(), duration()));
  }
  if (!calls.wait_for_calls(since + timeout) && !is_killed) {
    log.write(log_level::warning,
              "calls to the outside have not ended in time, and will be retried; "
              "shutdown_deadline_seconds sets twice this time",
              {{"waited_ms", timeout.count() / 1'000'000}});
  }
  return std::min(now() - since, timeout);
}

// Actors that are younger than the shards may send to entities when they stop, so they stop while
// the node is a member. The entities may need the older ones until they have moved.
duration engine::finish_before_leave(duration deadline) {
  const duration since = now();
  const duration of_calls = finish_calls_and_jobs(eighths_of(deadline, 4));
  const node_link* const link = node.load(std::memory_order_acquire);
  const bool is_client = link != nullptr && !link->has_shards;
  const duration until = since + eighths_of(deadline, 6);
  const duration until_for_stops = since + eighths_of(deadline, 7);
  if (is_client) {
    (void)stop_in_order(*this, 0, until_for_stops);
  } else if (link != nullptr && link->has_shards()) {
    finish_accepted_work(*this, since + eighths_of(deadline, 4), until);
    if (stop_in_order(*this, termination.youngest_host, until_for_stops)) {
      finish_accepted_work(*this, now(), until_for_stops);
    }
  } else {
    return deadline - of_calls;
  }
  return std::max(deadline - (now() - since), eighths_of(deadline, 1));
}

// The shards keep what these actors send to entities, and nobody will take it.
void engine::stop_after_leave(duration until) {
  const std::int64_t kept_before = messages_in_shards(*this);
  if (stop_in_order(*this, 0, until) && messages_in_shards(*this) > kept_before) {
    termination.is_cut_short = true;
  }
}

bool engine::terminate(duration deadline) {
  if (worker::is_worker_thread()) {
    throw error(errc::would_block, "a system cannot be terminated by one of its actors");
  }
  if (hooks->is_calling()) {
    throw error(errc::would_block, "a system cannot be terminated by one of its hooks");
  }
  // A second caller waits for the first one.
  const std::unique_lock once = lock_while_serving(terminate_mutex_);
  if (is_terminating.exchange(true, std::memory_order_acq_rel)) {
    return has_ended() && !has_lost_messages_;
  }
  interrupt_signal_waits();
  if (!is_killed) {
    hooks->run(*this, drain_timeout);
  }
  const duration left = is_killed ? deadline : finish_before_leave(deadline);
  has_run_hooks.store(true, std::memory_order_seq_cst);
  if (node_link* const link = node.load(std::memory_order_acquire);
      link != nullptr && link->leave_cluster) {
    link->leave_cluster();
  }
  const duration since = now();
  finish_handlers(eighths_of(left, 4));
  stop_after_leave(since + eighths_of(left, 7));
  has_left_threads_ = !end_workers(since + left, deadline);
  report_losses();
  return has_ended() && !has_lost_messages_;
}

void engine::report_losses() {
  const std::uint64_t lost = termination.lost_messages.exchange(0);
  const bool has_unconfirmed_tells = termination.has_unconfirmed_tells.exchange(false);
  if (is_killed || (lost == 0 && !has_unconfirmed_tells)) {
    return;
  }
  has_lost_messages_ = true;
  if (lost != 0) {
    log.write(log_level::warning,
              "the system has terminated before it has handled all messages; "
              "shutdown_deadline_seconds sets its time",
              {{"lost_messages", lost}});
  }
  if (has_unconfirmed_tells) {
    log.write(log_level::warning,
              "the system has terminated, and its last messages may not have reached their "
              "entities, because the owners have not confirmed them",
              {});
  }
}

bool engine::end_workers(duration until, duration deadline) {
  {
    const std::lock_guard lock(dedicated_mutex);
    terminated.store(true, std::memory_order_release);
  }
  const std::vector<worker*> current = all_workers();
  const bool in_time = platform.scheduler->stop(terminate_workers(until));
  const bool have_locals_stopped = locals->detach();
  if (node_link* const link = node.load(std::memory_order_acquire)) {
    link->system_terminated();
  }
  if (!is_killed) {
    left_out.write_due(log, INT64_MAX);
  }
  if (!in_time && leaves_only_performers(current)) {
    has_left_only_performers_ = have_locals_stopped;
  } else if (!in_time) {
    log_unstopped(current, deadline);
  }
  if (!in_time || !have_locals_stopped) {
    return false;
  }
  for (worker* each : current) {
    each->leave();
    // A thread may still be about to wake a worker, or a thread that waits for a future.
    __atomic_store_n(&each->inbox->system, nullptr, __ATOMIC_SEQ_CST);
    wait_briefly([each] { return each->inbox->wakers.load(std::memory_order_seq_cst) == 0; });
  }
  events.clear();
  return true;
}

// The end of a handler may let a parent on another worker run its hooks, so one look is not enough.
// Performers do not count: their calls are stored, and a hung one must not keep the process alive.
void engine::outlast_handlers(const worker* caller) {
  const auto is_working = [&](const worker* each) {
    return each != caller && each->use != worker_use::local && performer_on(*each).empty() &&
           (load(each->running) != nullptr ||
            load(each->stats.busy_since) != worker_stats::resting);
  };
  constexpr unsigned idle_looks_min = 3;
  bool has_logged = false;
  for (unsigned idle_looks = 0; owned_platform != nullptr && idle_looks < idle_looks_min;) {
    idle_looks = std::ranges::any_of(all_workers(), is_working) ? 0 : idle_looks + 1;
    if (idle_looks == 0 && !std::exchange(has_logged, true)) {
      log.write(log_level::error,
                "the destructor of the system waits for a handler, which may still use the objects "
                "of the program",
                {});
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
}

}  // namespace casty::detail
