#include "runtime/system/accepted_work.hpp"

#include <algorithm>
#include <memory>
#include <vector>

#include "runtime/messaging/ask.hpp"
#include "runtime/system/completion.hpp"

namespace casty::detail {

namespace {

constexpr duration quiet_wait = duration::milliseconds(10);
// A visit misses a message that passes between two workers, so one visit proves little.
constexpr unsigned idle_visits_min = 4;
// With messages of other nodes, each pass finds more work. The second pass covers the messages that
// the accepted ones have caused.
constexpr unsigned passes_under_load_max = 2;

[[nodiscard]] bool is_entity(const cell& actor) noexcept {
  return actor.rare != nullptr && actor.rare->token != nullptr;
}

[[nodiscard]] bool has_work(const cell& actor, std::uint64_t mailbox, duration sleep_limit) {
  if ((actor.flags & waiting) == 0) {
    return mailbox != 0 || (actor.flags & scheduled) != 0;
  }
  const ask_state* const awaited = actor.rare->awaited;
  return awaited == nullptr || !is_sleep(awaited) || awaited->timer.due <= sleep_limit.count();
}

[[nodiscard]] bool is_program_idle(engine& system, duration until, duration sleep_limit) {
  bool is_busy = false;
  const bool is_complete =
      visit_program(system, {}, until, [&](const cell& actor, std::uint64_t mailbox) {
        is_busy = is_busy || has_work(actor, mailbox, sleep_limit);
      });
  std::vector<worker_count> of_locals;
  return is_complete && !is_busy && system.locals->count(sleep_limit, of_locals) &&
         std::ranges::all_of(of_locals, [](const worker_count& each) { return each.waiting == 0; });
}

// False if the time is over.
[[nodiscard]] bool run_pass(engine& system, const std::shared_ptr<shard_pass>& pass,
                            duration until) {
  const completion released(system);
  const auto release = [pass, signal = released.signal()](shard_pass* /*held*/) { signal(); };
  system.node.load(std::memory_order_acquire)->pass_shards({pass.get(), release});
  const bool is_in_time = released.wait(until);
  pass->is_abandoned = true;
  return is_in_time;
}

}  // namespace

bool visit_program(engine& system, std::span<worker* const> locals, duration until,
                   const std::function<void(const cell&, std::uint64_t)>& visit) {
  const completion ended(system);
  auto running = std::make_shared<census>(
      [&visit](worker& /*home*/, const cell& actor, std::uint64_t mailbox) {
        const bool is_of_program = !is_own_top_actor(&actor) && !is_entity(actor);
        if (is_of_program) {
          visit(actor, mailbox);
        }
        return is_of_program;
      },
      ended.signal());
  for (const worker* const each : system.all_workers()) {
    if (each->use != worker_use::local && each->use != worker_use::timers &&
        system.performer_on(*each).empty()) {
      begin_census(running, *each->inbox);
    }
  }
  for (const worker* const each : locals) {
    begin_census(running, *each->inbox);
  }
  const std::weak_ptr<census> unfinished = std::exchange(running, nullptr);
  const bool is_complete = ended.wait(until);
  if (const std::shared_ptr<census> late = unfinished.lock()) {
    late->cancel();
  } else if (!is_complete) {
    (void)ended.wait(duration::max());  // its destructor runs, and orders the visits before us
  }
  return is_complete;
}

rest wait_for_program(engine& system, duration until, duration sleep_limit) {
  for (unsigned idle_visits = 0; idle_visits < idle_visits_min;) {
    if (system.rest_within(quiet_wait, sleep_limit)) {
      return rest::of_system;
    }
    if (system.now() >= until || system.is_killed) {
      return rest::none;
    }
    idle_visits = is_program_idle(system, until, sleep_limit) ? idle_visits + 1 : 0;
  }
  return rest::of_program;
}

void finish_accepted_work(engine& system, duration until_for_program, duration until) {
  constexpr duration unnamed_max = duration::seconds(1);
  unsigned passes_under_load = 0;
  for (bool is_first = true;; is_first = false) {
    rest found = wait_for_program(system, std::min(until, system.now() + unnamed_max), until);
    if (found == rest::none && system.now() < until_for_program) {
      system.log_busy_once();
      found = wait_for_program(system, until_for_program, until);
    }
    const auto pass = std::make_shared<shard_pass>();
    pass->waits_for_entities = found != rest::of_system;
    const bool has_passed = run_pass(system, pass, until);
    if (!has_passed || found == rest::none) {
      break;
    }
    // Before the first pass, the shards have not watched their messages. A rest proves nothing
    // then, because a shard that has just started may have passed its tells on since.
    const bool is_finished = !pass->has_more_work && !is_first;
    const bool is_under_load = pass->has_foreign_messages && pass->waits_for_entities;
    if (is_finished || (is_under_load && ++passes_under_load == passes_under_load_max)) {
      return;
    }
    if (system.now() >= until) {
      break;
    }
  }
  system.termination.is_cut_short = true;
}

}  // namespace casty::detail
