#include "runtime/scheduler/network_worker.hpp"

#include <cstdint>
#include <ctime>
#include <utility>

namespace casty::detail {

namespace {

// Longer than a burst of commands, and than the time slices of other processes.
constexpr std::int64_t load_window_ns = 100'000'000;

struct load_reading {
  std::int64_t at = 0;
  std::int64_t processor_ns = 0;  // includes the network, but no handler that sleeps
  std::int64_t turns_ns = 0;      // includes the time of other processes
};

constinit thread_local load_reading last_reading;
constinit thread_local bool was_busy = false;

// The workers on which no shard starts. A larger machine can spare one for the network, and then
// one for the replicators. A handler that blocks delays neither of them, nor most shards.
[[nodiscard]] unsigned reserved_workers(const worker_pool& pool) noexcept {
  return pool.workers.size() >= 8 ? 2 : pool.workers.size() >= 4 ? 1 : 0;
}

[[nodiscard]] load_reading reading_of(const worker& own) noexcept {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return {own.now, (used.tv_sec * 1'000'000'000) + used.tv_nsec,
          static_cast<std::int64_t>(own.stats.busy_ns)};
}

}  // namespace

// The simulation has no driver. It spreads all actors, so that tests see more orders.
worker& home_beside_network(worker_pool& pool) noexcept {
  if (!pool.platform.scheduler->has_io_driver()) {
    return pool.next_worker();
  }
  return *pool.workers[reserved_workers(pool) == 2 ? 1 : 0];
}

worker& home_for_shard(worker_pool& pool) noexcept {
  pool.has_shards.store(true, std::memory_order_relaxed);
  if (!pool.platform.scheduler->has_io_driver()) {
    return pool.next_worker();
  }
  const unsigned reserved = reserved_workers(pool);
  if (reserved == 0) {
    return *pool.workers.front();
  }
  worker* next = &pool.next_worker();
  for (unsigned skipped = 0; skipped < reserved && next->number < reserved; ++skipped) {
    next = &pool.next_worker();
  }
  return *next;
}

bool runs_replicators(const worker& own) noexcept {
  const worker_pool& pool = pool_of(own.system);
  return own.number == 1 && reserved_workers(pool) == 2 &&
         pool.has_shards.load(std::memory_order_relaxed);
}

bool keeps_actors(const worker& giver) noexcept {
  if (giver.number != 0 || !pool_of(giver.system).has_shards.load(std::memory_order_relaxed)) {
    return false;
  }
  if (giver.now - last_reading.at >= load_window_ns) {
    const load_reading earlier = std::exchange(last_reading, reading_of(giver));
    const std::int64_t elapsed = last_reading.at - earlier.at;
    was_busy = last_reading.processor_ns - earlier.processor_ns >= elapsed / 4 * 3 ||
               last_reading.turns_ns - earlier.turns_ns >= elapsed / 8 * 7;
  }
  return !was_busy;
}

}  // namespace casty::detail
