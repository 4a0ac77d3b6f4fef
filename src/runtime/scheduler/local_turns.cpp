// The loop of a local worker. It reads the clock after each message, because the interruptions of
// other workers are too coarse for the budget of a frame.
#include <algorithm>
#include <climits>
#include <vector>

#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

namespace {

constexpr std::int64_t local_turn_ns_max = 1'000'000;
// Limits the time for counting the messages of a turn.
constexpr std::uint64_t local_turn_messages_max = 1024;

}  // namespace

void worker::run_local(const std::atomic<std::int64_t>& deadline, bool runs_turns) noexcept {
  const trace_switch untraced;  // the trace of the caller is not that of the actors
  const non_worker_scope outer;
  set_current(this);
  now = system.now().count();
  const std::int64_t began = now;
  do {
    store(stats.busy_since, now);
    reset_interruption();
    if (now >= stats.check_at) {
      run_checks(0);
    }
    drain_inbox();
    (void)expire();
    if (!runs_turns || runnable_.empty() || deadline.load(std::memory_order_relaxed) == INT64_MIN) {
      break;
    }
    run_local_turn(deadline);
    ask_timeouts.begin_spans(now);
  } while (now < deadline.load(std::memory_order_relaxed));
  ask_timeouts.begin_spans(now);
  store(stats.busy_since, worker_stats::resting);
  stats.busy_ns += static_cast<std::uint64_t>(now - began);
}

// As on other workers, the actor handles the messages that it has now. With one message a turn, it
// would fall behind a sender that sends several.
void worker::run_local_turn(const std::atomic<std::int64_t>& deadline) noexcept {
  cell* const actor = runnable_.take_first();
  const std::int64_t turn_end = now + local_turn_ns_max;
  const auto has_time = [&] {
    return now < std::min(turn_end, deadline.load(std::memory_order_relaxed)) && !is_turn_over();
  };
  std::uint64_t messages = has_time() ? actor->mail.size(local_turn_messages_max) : 1;
  for (bool continues = true; continues; --messages) {
    // The other actors stand aside, so that the search below is short.
    run_queue others;
    others.prepend(runnable_);
    runnable_.clear();
    store(running, actor);
    run_slow_turn(actor, 1);
    store(running, nullptr);
    now = system.now().count();
    continues = false;
    if (messages > 1 && has_time()) {
      runnable_.remove_if(UINT_MAX, [&](const cell* each) {
        continues = continues || each == actor;
        return each == actor;
      });
    }
    runnable_.prepend(others);
  }
}

// Also marks the descendants at once. They must not handle another message, because the objects
// that they use may have been destroyed with the worker.
void worker::stop_local_actors() noexcept {
  terminate();
  std::vector<std::uint32_t> lists{first_top};
  while (!lists.empty()) {
    std::uint32_t next = lists.back();
    lists.pop_back();
    for (; next != 0; next = cell_at(next)->next_sibling) {
      cell* const actor = cell_at(next);
      request_stop(actor);
      if (actor->rare != nullptr) {
        lists.push_back(actor->rare->first_child);
      }
    }
  }
}

}  // namespace casty::detail
