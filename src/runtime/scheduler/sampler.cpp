#include "runtime/scheduler/sampler.hpp"

#include <optional>
#include <string>
#include <utility>

#include "runtime/messaging/ask_errors.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

void sample_worker(worker& sampled, std::int64_t now) noexcept {
  worker_stats& stats = sampled.stats;
  // In this order, the end of a round between the two readings does not count twice.
  std::uint64_t busy_ns = stats.busy_ns;
  busy_ns += static_cast<std::uint64_t>(stats.round_age(now));
  if (busy_ns <= stats.sampled.busy_ns) {
    return;
  }
  const std::uint64_t weight = busy_ns - std::exchange(stats.sampled.busy_ns, busy_ns);
  if (const cell* const running = load(sampled.running)) {
    system_measures& measures = sampled.system.measures;
    const message_label label = label_of_message(load(stats.handling));
    measures.handler_ns[label].fetch_add(weight, std::memory_order_relaxed);
    if (measures.is_observed.load(std::memory_order_relaxed)) {
      measures.busiest.add(now, {handle_of(running), label}, weight);
    }
  }
}

// A round ends a millisecond after it has begun, or with the handler that runs then.
void check_for_long_handler(worker& checked, std::int64_t now) noexcept {
  const std::int64_t age = checked.stats.round_age(now);
  const cell* const running = load(checked.running);
  if (age <= stall_ns || running == nullptr) {
    return;
  }
  system_services& system = checked.system;
  const message_operations* const type = load(checked.stats.handling);
  const stall found{shown_path_of(system, handle_of(running)),
                    std::string(type == nullptr ? "" : type->name), age, now};
  if (checked.stats.round_age(now) != age) {
    return;  // it has just ended, and another actor may run
  }
  system.measures.long_handler.change([&](std::optional<stall>& last) { last = found; });
  if (now >= checked.stats.sampled.log_at) {
    checked.stats.sampled.log_at = now + stall_log_interval_ns;
    system.log.write(log_level::warning, "a handler blocks its worker",
                     {{"message", found.activity},
                      {"seconds", rounded_seconds(age)},
                      {"worker", checked.number}},
                     found.actor);
  }
}

// A callback of a future runs outside of any turn, so there may be no actor to name.
void check_for_blocked_routing(worker& routing, std::int64_t now) noexcept {
  const std::int64_t age = routing.stats.round_age(now);
  if (age > stall_ns && now >= routing.stats.sampled.log_at) {
    routing.stats.sampled.log_at = now + stall_log_interval_ns;
    routing.system.log.write(log_level::warning,
                             "a routing thread is blocked, which delays the whole node; do not "
                             "block in a callback of a future, a subscriber, a codec or a journal",
                             {{"seconds", rounded_seconds(age)}});
  }
}

}  // namespace casty::detail
