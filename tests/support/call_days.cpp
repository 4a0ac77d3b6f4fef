#include "support/call_days.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>

#include "support/call_world.hpp"
#include "support/simulated_members.hpp"

namespace support::call_model {

namespace {

using namespace std::chrono_literals;

// Two in three destinations are healthy, but may be slow. Most of the others recover.
call_plan random_call(const call_world& world) {
  call_plan plan;
  if (world.one_in(3)) {
    plan.fault = world.one_in(3) ? response::hangs : response::refuses;
    plan.faulty_for = world.one_in(3) ? never : world.between(1s, 25s);
  }
  // The performer of such a call is synchronous, so it takes no simulated time.
  plan.lists_unanswered = plan.fault == response::hangs || !world.one_in(6);
  if (plan.lists_unanswered) {
    plan.latency = world.between(1ms, world.one_in(2) ? 1s : world.recorded().timeout - 500ms);
    plan.limit = world.one_in(3) ? never : world.between(3s, 30s);
  }
  return plan;
}

void offer_random_calls(call_world& world, double per_second, millis lasts) {
  world.cluster().offer_load(per_second, lasts, [&world] { world.call(random_call(world)); });
}

call_plan crashing_call(const call_world& world) {
  const millis seconds = std::chrono::seconds(world.cluster().below(7));
  return {.latency = seconds + world.between(300ms, 700ms),
          .limit = world.one_in(3) ? 120s : never,
          .fault = response::crashes};
}

void play_failing_services(call_world& world) {
  world.call_alone({.lists_unanswered = false});
  world.call_alone({.latency = world.between(1ms, 1800ms)});
  world.call_alone({.latency = world.between(1ms, 1800ms), .limit = 20s});
  world.call_alone({.latency = 3s, .limit = 20s});
  offer_random_calls(world, 3, 30s);
  for (int round = 0; round < 10; ++round) {
    world.run_for(3s);
    world.drop_any();
  }
}

void play_storage_outage(call_world& world) {
  offer_random_calls(world, 4, 15s);
  world.run_for(world.between(5s, 12s));
  world.begin_outage();
  world.run_for(world.between(2s, 40s));
  world.end_outage();
  world.run_for(10s);
}

void play_rolling_update(call_world& world) {
  const millis load_ends = world.now() + 50s;
  offer_random_calls(world, world.one_in(3) ? 1 : 3, 50s);
  for (unsigned stops = 0; world.now() < load_ends; ++stops) {
    world.run_for(world.between(6s, 14s));
    world.stop(stops % call_world::members);
  }
}

// At each crash, innocent calls run, wait for a slot, or wait for their next retry.
void play_crashing_performer(call_world& world) {
  world.call(crashing_call(world));
  for (int count = 0; count < 12; ++count) {
    world.call({.latency = world.between(2s, 8s)});
    world.call({.latency = 100ms, .fault = response::refuses, .faulty_for = 40s});
  }
  offer_random_calls(world, 0.5, 30s);
  world.run_for(30s);
}

// All calls share the slots of one node. Each burst fills these slots for ten timeouts or more.
void play_backlog(call_world& world) {
  const millis timeout = world.recorded().timeout;
  const auto burst = [&world](std::uint32_t per_slot, call_plan plan) {
    plan.is_in_burst = true;
    for (std::uint32_t count = 0; count < per_slot * world.recorded().slots; ++count) {
      world.call(plan);
    }
  };
  const auto trickle = [&world](bool have_limits) {
    for (int count = 0; count < 12; ++count) {
      world.run_for(world.between(500ms, 1500ms));
      world.call({.latency = 50ms,
                  .limit = have_limits || world.one_in(2) ? 10s : never,
                  .fault = world.one_in(2) ? response::refuses : response::replies,
                  .faulty_for = 2s});
    }
  };
  burst(10, {.latency = 50ms, .fault = response::hangs, .faulty_for = 70s});
  world.run_for(16 * timeout);  // each has had its first attempt
  trickle(false);
  world.run_for(timeout);
  burst(14, {.latency = timeout - 100ms});
  trickle(true);
}

void play_all_faults(call_world& world) {
  const millis load_ends = world.now() + 50s;
  offer_random_calls(world, 2, 50s);
  if (world.one_in(3)) {
    world.call(crashing_call(world));
  }
  while (world.now() < load_ends) {
    world.run_for(world.between(3s, 10s));
    const bool has_outage = world.recorded().outages.empty() || world.one_in(3);
    if (has_outage) {
      world.begin_outage();
      world.run_for(world.between(1ms, 3s));
    }
    const auto member = static_cast<unsigned>(world.cluster().below(call_world::members));
    world.one_in(2) ? world.kill(member) : world.stop(member);
    world.run_for(world.between(1s, 8s));
    if (has_outage) {
      world.end_outage();
    }
    world.drop_any();
  }
}

// In the order of `day`.
constexpr std::array plays{play_failing_services,   play_storage_outage, play_rolling_update,
                           play_crashing_performer, play_backlog,        play_all_faults};

call_world::settings settings_of(day kind, std::uint64_t seed) {
  const std::uint64_t variant = seed / plays.size();
  call_world::settings chosen{.has_database = variant % 2 == 0};
  if (kind == day::backlog || kind == day::crashing_performer) {
    chosen.slots = variant % 4 < 2 ? 4 : 8;
    chosen.shards = kind == day::backlog || variant % 3 != 0 ? 1 : 3;
  }
  if (kind == day::backlog) {
    chosen.timeout = 2s;
  } else if (kind == day::failing_services) {
    chosen.slots = 64;  // no call waits for a slot
  }
  return chosen;
}

void check_history(simulation::cluster& nodes, const history& recorded) {
  const judgement result = judge(recorded);
  for (const auto& [state, is_reached] : result.reached) {
    nodes.sometimes(state, [holds = is_reached] { return holds; });
  }
  nodes.run_for(1s);
  std::string text;
  for (const auto& [rule, example] : result.violations) {
    text.append("rule '").append(rule).append("'\n    ").append(example).append("\n  ");
  }
  nodes.check(text + "the model", result.violations.empty());
}

}  // namespace

simulation::report run_day(day kind, std::uint64_t seed) {
  using shared_world = std::shared_ptr<call_world>;
  const call_world::settings settings = settings_of(kind, seed);
  std::weak_ptr<call_world> current;  // a failed run is repeated in a new world
  simulation::options options = three_founders(seed, call_world::members + 1);
  options.length = {};
  options.clients = 1;
  options.client.log = casty::log_level::off;
  options.node.data_dir = "data";
  options.node.storage = settings.has_database ? "postgresql://simulated" : "sqlite:events";
  options.node.log = casty::log_level::warning;
  options.node.log_to = [&current](const casty::log_line& line) {
    if (const shared_world world = current.lock()) {
      world->read_log(line);
    }
  };
  const auto program = [&](simulation::node& node, shared_world& world) {
    if (world == nullptr) {
      world = std::make_shared<call_world>(settings);
      current = world;
    }
    world->start(node);
  };
  const auto scenario = [kind](simulation::cluster& nodes, const shared_world& world) {
    world->open(nodes);
    plays.at(static_cast<std::size_t>(kind))(*world);
    world->finish();
    check_history(nodes, world->recorded());
  };
  return simulation::run<shared_world>(options, program, scenario);
}

simulation::report run_any_day(std::uint64_t seed) {
  return run_day(static_cast<day>(seed % plays.size()), seed);
}

}  // namespace support::call_model
