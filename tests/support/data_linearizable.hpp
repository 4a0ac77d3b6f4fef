/// @file
/// Simulated runs in which all structures of distributed data must be linearizable. Each scenario
/// runs one seed, and throws `testkit::unexpected` for a broken promise.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "support/data_callers.hpp"
#include "support/data_queue_model.hpp"
#include "support/data_scenarios.hpp"

namespace support::data {

/// Most structures have this name, so that one fault hits the owner of all of them.
inline constexpr const char* common_name = "common";

struct modeled_structure {
  structure_history initial;
  std::shared_ptr<caller> (*new_caller)(caller::place);
  decltype(&check_calls<entry_model>) check;
  unsigned callers = 1;  // on each node
};

template <class Caller>
std::shared_ptr<caller> new_caller(caller::place at) {
  return std::make_shared<Caller>(std::move(at));
}

struct modeled_run : drawn_run {
  explicit modeled_run(std::uint64_t seed) : drawn_run(seed) {
    using enum data_settings::medium;
    program.store = one_of({memory, files, database});
    if (one_of({true, true, false})) {
      program.options = {.num_shards = 16};
      options.node.profile = casty::cluster_profile::standard;
    }
    const model_limits jobs{.count = one_of({2U, 3U, 4U}),
                            .reserve_for = duration::milliseconds(one_of({100, 300, 3000})),
                            .attempts_max = one_of({2U, 3U}),
                            .has_own_load = one_of({false, true})};
    structures = {
        {{"counter", common_name}, new_caller<counter_caller>, check_calls<entry_model>},
        {{"map", "tables"}, new_caller<map_caller>, check_calls<entry_model>},
        {{"set", common_name}, new_caller<set_caller>, check_calls<entry_model>},
        {{"lock", common_name, {.count = 1}}, new_caller<permit_caller>, check_calls<permit_model>},
        {{"semaphore", common_name, {.count = 2}},
         new_caller<permit_caller>,
         check_calls<permit_model>},
        {{"barrier", common_name, {.count = one_of({2U, 3U})}},
         new_caller<barrier_caller>,
         check_calls<barrier_model>},
        {{"queue", "plain"}, new_caller<queue_caller<PlainJob>>, check_calls<queue_model>},
        {{"job queue", common_name, jobs},
         jobs.has_own_load ? &new_caller<queue_caller<CheckedJob>>
                           : &new_caller<queue_caller<PlainJob>>,
         check_calls<queue_model>,
         options.nodes == 3 ? 2U : 1U}};
  }

  std::vector<modeled_structure> structures;
  std::int32_t drift_ppm = one_of({0, 0, 10'000});
  duration wall_error;
};

inline void start_callers(simulation::node& node, call_history& seen, const modeled_run& drawn) {
  seen.program = drawn.program;
  const casty::distributed_data data = open_data(node, seen.program);
  seen.objects.insert_or_assign(node.number(), data);
  std::vector<std::shared_ptr<caller>> callers;
  for (std::size_t at = 0; at < drawn.structures.size(); ++at) {
    const modeled_structure& each = drawn.structures[at];
    if (at == seen.structures.size()) {
      model_limits& limits = seen.structures.emplace_back(each.initial).limits;
      limits.drift_ppm = drawn.drift_ppm;
      limits.wall_error = drawn.wall_error;
    }
    for (unsigned count = 0; count < each.callers; ++count) {
      callers.push_back(each.new_caller({node, seen, seen.structures[at], data}));
    }
  }
  const auto step = [&node, callers](casty::actor_context<Round>& ctx, Round /*round*/) {
    for (const std::shared_ptr<caller>& each : callers) {
      if (node.random() % 3 == 0) {
        each->step();
      }
    }
    ctx.timers().once("round", Round{},
                      duration::nanoseconds(static_cast<std::int64_t>(node.random() % 50'000'000)));
    return casty::behaviors::same;
  };
  node.system().spawn(casty::behaviors::receive<Round>(step)).tell(Round{});
}

inline std::string outcome_of(const call& made) {
  return !made.result                   ? "unknown"
         : made.is_denied()             ? "no"
         : made.result == is_unreadable ? "unreadable"
         : made.attempt > 1             ? "again"
                                        : "yes";
}

// The calls around the last one that the search could not order. Times are in microseconds.
inline std::string last_calls(const std::vector<call>& calls,
                              const std::vector<std::size_t>& unordered) {
  const auto text_of = [](duration time) { return std::to_string(time.count() / 1000); };
  const std::size_t end =
      unordered.empty() ? 0 : std::min(std::ranges::max(unordered) + 6, calls.size());
  std::string text;
  for (std::size_t at = end - std::min<std::size_t>(end, 30); at < end; ++at) {
    const call& each = calls[at];
    text += (std::ranges::count(unordered, at) == 0 ? "\n  " : "\n> ") + std::to_string(each.id) +
            ": " + text_of(each.during.from) + "-" + text_of(each.during.to) + " " + name_of(each) +
            "(" + std::to_string(each.argument) + ", time " + text_of(each.time) + ", wait " +
            text_of(each.wait) + ") = " + (each.result ? std::to_string(*each.result) : "?");
    if (each.attempt != 0) {
      text += ", attempt " + std::to_string(each.attempt);
    }
    if (each.given_up) {
      text += ", given up " + text_of(each.given_up->from) + "-" + text_of(each.given_up->to);
    }
  }
  return text;
}

// The calls and grants of lost sessions must have ended before the audit.
inline void expect_linearizable(call_history& seen, structure_history& subject,
                                const modeled_structure& kind) {
  simulation::cluster& c = *seen.nodes;
  for (call& each : subject.calls) {
    each.during.to = std::min(each.during.to, c.now());
    if (each.given_up) {
      each.given_up->to = std::min(each.given_up->to, c.now());
    }
    if (!each.is_refused) {
      seen.reached.insert(subject.title + ": " + name_of(each) + ": " + outcome_of(each));
    }
  }
  c.run_for(duration::milliseconds(1));
  kind.new_caller({c[0], seen, subject, seen.objects.at(0)})->audit();
  std::vector<call> calls(subject.calls.begin(), subject.calls.end());
  std::erase_if(calls, [](const call& each) {
    return each.is_refused || (!each.result && each.function <= verb::size);
  });
  const casty::testkit::linearizability_result result = kind.check(calls, subject.limits);
  c.check("the checker decides", result.verdict != casty::testkit::linearizability::undecided);
  c.check("the " + subject.title + " is linearizable" + last_calls(calls, result.unordered),
          static_cast<bool>(result));
}

inline simulation::report run_modeled(
    const modeled_run& drawn, const std::function<void(checked_run&, call_history&)>& faults) {
  return simulation::run<call_history>(
      drawn.options,
      [&](simulation::node& node, call_history& seen) { start_callers(node, seen, drawn); },
      [&](simulation::cluster& c, call_history& seen) {
        seen.nodes = &c;
        const std::shared_ptr<void> recording(nullptr, [&](void*) { seen.nodes = nullptr; });
        checked_run run(c, seen);
        run.expect_recovery();
        for (unsigned node = 0; node < c.size(); ++node) {
          c[node].set_drift(c.below(2) == 0 ? drawn.drift_ppm : -drawn.drift_ppm);
        }
        seen.has_load = true;
        c.run_for(duration::milliseconds(500) + run.up_to(1000));
        faults(run, seen);
        seen.has_only_reads = false;
        seen.keeps_grants = false;
        c.heal();
        run.expect_recovery();
        c.run_for(duration::seconds(1));
        seen.has_load = false;
        c.run_for(seen.time_max + duration::seconds(3));
        c.check(seen.broken, seen.broken.empty());
        for (std::size_t at = 0; at < drawn.structures.size(); ++at) {
          expect_linearizable(seen, seen.structures[at], drawn.structures[at]);
        }
        for (const std::string& each : seen.reached) {
          c.reached(each);
        }
      });
}

inline void move_wall_clocks(simulation::cluster& c, duration error_max) {
  for (unsigned node = 0; node < c.size(); ++node) {
    c[node].set_wall_clock_error(
        std::array{duration() - error_max, duration(), error_max}.at(c.below(3)));
  }
}

// So the next owner reads the state from a checkpoint, instead of the changes.
inline void cause_checkpoint(checked_run& run, unsigned node) {
  const auto ballast = run.seen.objects.at(node).map<int, std::string>(common_name, {.shards = 1});
  const std::string bytes(300'000, 'x');
  (void)ballast.put(0, bytes);
  (void)ballast.erase(0).wait();
  run.c.run_for(run.up_to(50));
}

/// Waits race with grants on delayed links. The owners stay, so wall clocks have no effect.
inline simulation::report run_calls_with_delays(std::uint64_t seed) {
  return run_modeled(modeled_run(seed), [](checked_run& run, call_history& /*seen*/) {
    run.c.run_for(duration::seconds(3));  // a new cluster balances its shards
    for (const char* const name : {common_name, "plain", common_name}) {
      const unsigned owner = run.owner_of(name);
      const unsigned other = run.other_than(owner);
      move_wall_clocks(run.c, duration::seconds(3600));
      run.c.inject(
          {.kind = simulation::fault_kind::delay,
           .lasts = duration::milliseconds(1500),
           .nodes = run.c.below(2) == 0 ? std::vector{owner, other} : std::vector{other, owner},
           .amount = run.up_to(200).count()});
      run.c.run_for(duration::milliseconds(1500));
    }
  });
}

/// Nodes terminate and return. That must not leave the result of an earlier call unknown.
inline simulation::report run_calls_with_stops(std::uint64_t seed) {
  return run_modeled(modeled_run(seed), [](checked_run& run, call_history& seen) {
    for (const bool is_owner : {true, false}) {
      const unsigned node = is_owner ? run.owner_of(common_name) : run.any_node();
      if (run.c.below(2) == 0) {
        cause_checkpoint(run, node);
      }
      seen.stops[node] = run.c.now();
      run.c[node].stop();
      seen.stops.clear();
      run.c.run_for(run.up_to(1000));
      run.c[node].start();
      run.expect_recovery();
    }
  });
}

/// An owner is killed, paused or cut off, with the callers on its node.
inline simulation::report run_calls_with_failovers(std::uint64_t seed) {
  return run_modeled(modeled_run(seed), [](checked_run& run, call_history& seen) {
    simulation::cluster& c = run.c;
    seen.has_crashes = true;
    seen.time_max = duration::seconds(c.below(2) == 0 ? 2 : 8);  // some outlast a failover
    const unsigned node = c.below(4) == 0 ? run.any_node() : run.owner_of(common_name);
    c.run_for(run.up_to(500));
    seen.keeps_grants = c.below(2) == 0;
    if (c.below(2) == 0) {
      cause_checkpoint(run, node);
    }
    seen.has_only_reads = c.below(4) == 0;
    disturb_owner(run, node);
    c.run_for(run.up_to(9000));
  });
}

/// The next owner has another wall clock. Often the former one has served only reads for a while.
inline simulation::report run_calls_with_clock_jumps(std::uint64_t seed) {
  modeled_run drawn(seed);
  const duration error = duration::milliseconds(drawn.one_of({50, 3'600'000}));
  drawn.wall_error = duration::nanoseconds(3 * error.count());  // two clocks, and `heal`
  return run_modeled(drawn, [error](checked_run& run, call_history& seen) {
    seen.has_crashes = true;
    move_wall_clocks(run.c, error);
    run.c.run_for(run.up_to(500));
    seen.has_only_reads = run.c.below(3) != 0;
    run.c.run_for(run.up_to(1500));
    disturb_owner(run, run.owner_of(common_name));
    run.c.run_for(run.up_to(9000));
  });
}

}  // namespace support::data
