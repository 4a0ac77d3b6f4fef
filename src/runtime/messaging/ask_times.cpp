#include "runtime/messaging/ask_times.hpp"

#include <mutex>

#include "runtime/services/system_services.hpp"
#include "runtime/state/own_messages.hpp"

namespace casty::detail {

// casty's own requests include long polls, which would also keep other asks from being timed.
void begin_timing(worker& worker, const ask_state* block) noexcept {
  if (is_own_request(static_cast<const reply_operations*>(block->head.operations)->request)) {
    return;
  }
  worker.stats.may_time_ask = false;
  worker.stats.timed_ask = block;
  worker.stats.timed_since = worker.system.now().count();
}

void end_timing(worker& worker) noexcept {
  worker.stats.timed_ask = nullptr;
  worker.stats.ask_times.add(worker.system.now().count() - worker.stats.timed_since);
}

// The timed future is in the first inbox, which a replier can read without a claim on the system.
// A request that never ends is replaced when it has reached the last bucket.
void note_future(system_services& system, const ask_state* block, std::int64_t now) noexcept {
  constexpr std::int64_t timed_ns_max = 17'000'000'000;
  system_measures& measures = system.measures;
  measures.thread_asks.fetch_add(1, std::memory_order_relaxed);
  if (now < measures.time_future_at.load(std::memory_order_relaxed)) {
    return;
  }
  const std::lock_guard lock(measures.timed_future_mutex);
  measures.time_future_at.store(now + ask_timing_interval_ns, std::memory_order_relaxed);
  if (system.first_inbox->timed_future.load(std::memory_order_relaxed) != nullptr) {
    if (now - measures.timed_future_since < timed_ns_max) {
      return;
    }
    measures.future_times.add(now - measures.timed_future_since);
  }
  measures.timed_future_since = now;
  system.first_inbox->timed_future.store(block, std::memory_order_relaxed);
}

void end_timing_of_future(const ask_state* block) noexcept {
  use_system_of(*block->home, [block](system_services& system) {
    const std::lock_guard lock(system.measures.timed_future_mutex);
    if (block->home->timed_future.load(std::memory_order_relaxed) == block) {
      block->home->timed_future.store(nullptr, std::memory_order_relaxed);
      system.measures.future_times.add(system.now().count() - system.measures.timed_future_since);
    }
  });
}

}  // namespace casty::detail
