// The checks that a worker makes between two rounds. Most run at most a hundred times a second.
#include <memory>

#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/ask_times.hpp"
#include "runtime/scheduler/census.hpp"
#include "runtime/scheduler/worker_pool.hpp"

namespace casty::detail {

namespace {

constexpr std::int64_t blocked_round_ns = 200'000'000;
constexpr std::int64_t backlog_interval_ns = 1'000'000'000;
constexpr unsigned rises_min = 4;
constexpr std::uint64_t backlog_min = 100;
constexpr std::int64_t reorder_pause_ns = 500;  // for each waiting actor: ten times a visit of it

// The workers only have the sum of their mailboxes, so a census finds the longest. It begins on all
// workers, because the parent of an actor may be on another one.
void log_longest_mailbox(worker& growing, std::uint64_t backlog) {
  struct longest {
    actor_handle actor;
    std::uint64_t size = 0;
  };
  const auto found = std::make_shared<longest>();
  const auto shared = std::make_shared<census>(
      [found, &growing](worker& worker, const cell& actor, std::uint64_t mailbox) {
        if (&worker == &growing && mailbox > found->size) {
          *found = {handle_of(&actor), mailbox};
        }
        return true;
      },
      [found, backlog, home = growing.inbox] {
        use_system_of(*home, [&](system_services& system) {
          if (found->size >= backlog_min / 2 && !system.is_terminating) {
            system.log.write(log_level::warning, "a mailbox keeps growing",
                             {{"messages", found->size}, {"in_system", backlog}},
                             shown_path_of(system, found->actor));
          }
        });
      });
  for (worker* const each : pool_of(growing.system).all_workers()) {
    if (each->stats.round_age(growing.now) + each->inbox->overdue_ns(growing.now) <
        blocked_round_ns) {
      begin_census(shared, *each->inbox);
    }
  }
}

std::uint64_t backlog_of(system_services& system) {
  std::uint64_t sum = 0;
  for (const worker* const each : pool_of(system).all_workers()) {
    sum += each->balance();
  }
  return static_cast<std::int64_t>(sum) < 0 ? 0 : sum;
}

// A further line needs twice as many messages, which limits their rate.
void check_backlog(worker& worker) {
  auto& backlog = worker.stats.backlog;
  const std::uint64_t size = backlog_of(worker.system);
  const std::uint64_t own = worker.balance();
  const auto growth = static_cast<std::int64_t>(own - std::exchange(backlog.last, own));
  backlog.check_at = worker.now + backlog_interval_ns;
  backlog.rises = growth > 0 ? backlog.rises + 1 : 0;
  if (backlog.rises >= rises_min && size >= backlog_min && size >= 2 * backlog.first) {
    backlog.rises = 0;
    log_longest_mailbox(worker, size);
  }
  if (backlog.rises == 0) {
    backlog.first = size;
  }
}

}  // namespace

void worker::run_checks(std::int64_t spent) noexcept {
  stats.check_at = now + ask_timing_interval_ns;
  stats.may_time_ask = stats.timed_ask == nullptr;
  if (spent >= blocked_round_ns) {
    store(stats.long_round_ended, now);
  }
  if (now >= stats.backlog.check_at) {
    check_backlog(*this);
  }
}

// In a lap, each actor that was runnable at its start has a turn. So the age of a lap tells how
// long actors wait for this worker, and `worker_backlog` uses it. A process that has not run for a
// while is not overloaded, so one check adds only a limited time.
void worker::check_lap() noexcept {
  auto& lap = stats.lap;
  std::int64_t age = inbox->lap_ns;
  if (now - lap.checked_at >= ask_timing_interval_ns || (age != 0 && runnable_.empty())) {
    age += std::min(now - std::exchange(lap.checked_at, now), blocked_round_ns);
    if (lap.turns_left <= 0 || runnable_.empty()) {
      age = 0;
      lap = {now, pool_of(system).has_shards ? runnable_.count(UINT_MAX) : 0, now, now};
    }
    inbox->lap_ns = age;
    store(stats.long_round_ended, age >= blocked_round_ns ? now : stats.long_round_ended);
  }
  if (age != 0) [[unlikely]] {
    put_own_actors_first();
  }
}

// Thousands of entities must not delay the shards, which refuse asks, nor the replicators, for
// which other nodes wait. The other actors then get as much time as these have taken, so a flood
// of messages to the shards cannot starve them.
void worker::put_own_actors_first() noexcept {
  auto& lap = stats.lap;
  if (is_own_top_actor(runnable_.first())) {
    lap.next_reorder = std::max(lap.next_reorder, now + (now - lap.own_first_since));
  } else if (now >= lap.next_reorder) {
    run_queue own;
    std::int64_t others = 0;
    runnable_.remove_if(UINT_MAX, [&](cell* actor) {
      is_own_top_actor(actor) ? own.append(actor) : (void)++others;
      return is_own_top_actor(actor);
    });
    lap = {lap.checked_at, std::min(lap.turns_left, others) + own.count(UINT_MAX), now,
           now + (others * reorder_pause_ns)};
    runnable_.prepend(own);
  }
}

}  // namespace casty::detail
