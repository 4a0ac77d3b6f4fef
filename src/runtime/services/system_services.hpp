/// @file
/// The services of an actor system for its workers and actors: platform, names, events and log.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "casty/config/shared_configuration.hpp"
#include "casty/runtime/platform.hpp"
#include "casty/runtime/system.hpp"
#include "runtime/services/effect_sink.hpp"
#include "runtime/services/event_bus.hpp"
#include "runtime/services/failure_history.hpp"
#include "runtime/services/left_out_lines.hpp"
#include "runtime/services/log_sink.hpp"
#include "runtime/services/measures.hpp"
#include "runtime/services/names.hpp"
#include "runtime/services/node_calls.hpp"
#include "runtime/services/node_link.hpp"
#include "runtime/services/place_pool.hpp"
#include "runtime/services/send_cycles.hpp"
#include "runtime/services/termination_state.hpp"
#include "runtime/state/inbox.hpp"

namespace casty::detail {

struct default_platform;
struct worker;

/// The part of an actor system that all folders below `system/` know. `engine` completes it.
///
/// @thread  Any, except where a member says something else.
struct system_services {
  system_services(std::string system_name, const shared_configuration& configuration,
                  const casty::platform& given, log_level level, log_hook log_to)
      : name(std::move(system_name)),
        config(configuration),
        platform(given),
        log(name, level, std::move(log_to)) {}
  system_services(const system_services&) = delete;
  system_services& operator=(const system_services&) = delete;

  [[nodiscard]] duration now() const noexcept { return platform.clock->now(); }
  /// The time since 1970 for deadlines that several nodes share. It is that of the wall clock,
  /// unless that differs by more than 2 s from the time on which the members agree.
  [[nodiscard]] duration shared_wall_time() const noexcept {
    const duration own = platform.clock->wall_time();
    const duration offset = duration::nanoseconds(wall_offset_ns.load(std::memory_order_relaxed));
    if (offset == duration::max()) {
      return own;
    }
    const duration agreed = now() + offset;
    constexpr duration limit = duration::seconds(2);
    return own - agreed > limit || agreed - own > limit ? agreed : own;
  }

  /// The inbox of the worker that keeps the timers of the system and the timeouts of futures. Its
  /// thread starts when it is first needed. If there is no thread left, the first worker keeps
  /// them.
  [[nodiscard]] worker_inbox& timekeeper() noexcept {
    worker_inbox* known = timekeeper_.load(std::memory_order_acquire);
    return known != nullptr ? *known : start_timekeeper();
  }
  [[nodiscard]] bool has_timekeeper() const noexcept {
    return timekeeper_.load(std::memory_order_acquire) != nullptr;
  }
  /// Called when the last actor on a dedicated thread has stopped. Another blocking actor can use
  /// the thread.
  virtual void release_thread(worker& dedicated_worker) noexcept = 0;

  // The `actor_system` that actors see. The user's object may be destroyed while a thread still
  // runs an actor.
  alignas(actor_system*) unsigned char facade[sizeof(void*)];
  const std::string name;
  const shared_configuration config;
  casty::platform platform;
  std::shared_ptr<default_platform> owned_platform;  // null if another one was given
  name_table names;
  failure_history recent_failures;
  event_bus events;
  log_sink log;
  worker_inbox* first_inbox = nullptr;
  effect_sink* effects = nullptr;         // sinks of the actors under test
  std::atomic<node_link*> node{nullptr};  // null for a system without a cluster
  std::atomic<std::uint64_t> next_number{1};
  // From `now` to the wall time of the cluster: see `cluster_clock`. The maximum: there is none.
  std::atomic<std::int64_t> wall_offset_ns{duration::max().count()};
  std::atomic<bool> is_terminating{false};
  std::atomic<bool> has_run_hooks{false};  // the first phase of the termination has ended
  std::atomic<bool> terminated{false};     // no actor can be spawned any more
  // Further asks of threads to entities fail: see `client_options::requests_max`.
  std::uint64_t open_requests_max = UINT64_MAX;
  left_out_lines left_out;
  // One stored message at a time runs although it may have crashed a process.
  place_pool suspect_turns{1, 1};
  node_calls calls{platform};
  termination_state termination;
  send_cycles blocked_senders;
  // The system ends like a killed process: the stop hooks of its actors do not run.
  bool is_killed = false;
  // In a deterministic run: a hash over all handled messages in their order.
  std::uint64_t trace = 0;
  system_measures measures;

 protected:
  ~system_services() = default;
  [[nodiscard]] virtual worker_inbox& start_timekeeper() noexcept = 0;

  std::atomic<worker_inbox*> timekeeper_{nullptr};  // constant once it is set
};

/// The effect sink that observes `actor`; null if the actor is not under test.
[[nodiscard]] inline effect_sink* sink_of(const system_services& system,
                                          const actor_handle& actor) noexcept {
  effect_sink* each = system.effects;
  while (each != nullptr && !(each->observed == actor)) {
    each = each->next;
  }
  return each;
}

/// Null if the system has terminated.
[[nodiscard]] inline system_services* system_of(const worker_inbox& home) noexcept {
  return __atomic_load_n(&home.system, __ATOMIC_SEQ_CST);
}

/// Calls `use` with the system of an inbox, unless it has terminated. It cannot end meanwhile.
template <class Use>
void use_system_of(worker_inbox& home, const Use& use) noexcept {
  home.wakers.fetch_add(1, std::memory_order_seq_cst);
  if (system_services* const system = system_of(home)) {
    use(*system);
  }
  home.wakers.fetch_sub(1, std::memory_order_release);
}

}  // namespace casty::detail
