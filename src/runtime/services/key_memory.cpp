#include "runtime/services/key_memory.hpp"

#include <atomic>
#include <new>

#include "runtime/services/control_groups.hpp"

namespace casty::detail {

namespace {

// The sum over all types takes a lock, so it is only checked when a type has changed by this much.
constexpr std::int64_t key_check_bytes = std::int64_t{256} << 10U;

void check_key_memory(system_services& system) {
  const key_memory used = key_memory_of(system.measures);
  system.measures.has_too_many_keys = used.bytes >= memory_limit() / 2;
  if (used.is_large() && system.measures.is_first_report("memory of keys")) {
    system.log.write(log_level::warning,
                     "idempotency keys take over a quarter of the memory of this node, and new "
                     "ones are refused at half; lower keep_keys_for, or add memory or nodes",
                     {{"bytes", used.bytes},
                      {"limit_bytes", memory_limit()},
                      {"largest_type", used.largest_type}});
  }
}

}  // namespace

// The guard of a dynamic initialization would stay locked in the child of a concurrent fork.
std::int64_t memory_limit() {
  static constinit std::atomic<std::int64_t> limit = 0;
  if (limit == 0) {
    limit = usable_memory({});
  }
  return limit;
}

key_memory key_memory_of(const system_measures& measures) {
  key_memory sum;
  std::int64_t largest = 0;
  for (const auto& each : living(measures.entity_types)) {
    const std::int64_t bytes = each->key_bytes;
    sum.bytes += bytes;
    if (bytes > largest) {
      largest = bytes;
      sum.largest_type = each->type;
    }
  }
  return sum;
}

void count_keys(system_services& system, entity_meter& meter, std::int64_t keys,
                std::int64_t bytes) noexcept try {
  meter.keys.fetch_add(keys, std::memory_order_relaxed);
  const std::int64_t former = meter.key_bytes.fetch_add(bytes, std::memory_order_relaxed);
  if ((former + bytes) / key_check_bytes != former / key_check_bytes) {
    check_key_memory(system);
  }
} catch (const std::bad_alloc&) {
  return;  // the metrics have the change
}

}  // namespace casty::detail
