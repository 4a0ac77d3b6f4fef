/// @file
/// Simulated clusters in which one machine is wrong: its copies, its disk as a whole, or its clock.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "persistence/streams/kept_streams.hpp"
#include "support/data_cluster.hpp"
#include "support/recorded_log.hpp"
#include "support/replicated_run.hpp"

namespace support::wrong_machine {

using namespace std::chrono_literals;
using namespace support::replicated;

/// Three nodes with files, and the defaults of a type with two replicas.
struct drawn_machines : drawn_run {
  explicit drawn_machines(std::uint64_t seed) : drawn_run(seed) {
    program.is_durable = true;
    program.replication = {.replicas = 2};
    is_watched = false;  // a wrong copy stays in its set for a moment
    options = log.with(options);
  }

  recorded_log log;
};

inline bool shows(simulation::cluster& c, unsigned node, const std::string& text) {
  return admin_request(c, node, "status").find(text) != std::string::npos;
}

inline void damage(checked_run& run, unsigned node, std::uint32_t shard) {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): the disk owns it, and is not constant
  const_cast<kept_streams*>(store_of(run.c, run.seen, node))->damage(shard);
}

inline void begin_service(checked_run& run) {
  run.expect_service();
  run.expect_all_copies();
  run.c.run_for(2s);
}

inline void expect_repair(checked_run& run) {
  const auto are_intact = [&] {
    return std::ranges::all_of(run.running_nodes(), [&](unsigned node) {
      const kept_streams& store = *store_of(run.c, run.seen, node);
      return store.damaged().empty() && store.histories().empty();
    });
  };
  run.expect_service(60s);
  run.c.check("no damaged copy is left", poll_until(run.c, are_intact, run.c.now() + 60s));
  run.expect_all_copies(60s);
  run.expect_history();
}

/// The random faults of one wrong machine, and some of the network.
inline simulation::report run_random_faults(std::uint64_t seed) {
  drawn_machines drawn(seed);
  drawn.options.length = 25s;
  drawn.options.faults = simulation::fault_options::of_wrong_machine();
  drawn.options.faults.kinds.insert(drawn.options.faults.kinds.end(),
                                    {simulation::fault_kind::reset, simulation::fault_kind::delay});
  drawn.options.faults.every = 3s;
  return run_drawn(drawn, [](checked_run& run) {
    run.c.run_for(25s);
    run.c.heal();
    expect_repair(run);
  });
}

/// Each node has a damaged copy of another shard, while it runs or after a restart of all.
inline simulation::report run_damage_on_each(std::uint64_t seed) {
  drawn_machines drawn(seed);
  return run_drawn(drawn, [](checked_run& run) {
    begin_service(run);
    for (const unsigned node : run.shuffled_nodes()) {
      damage(run, node, node);
    }
    const bool restarts = run.c.below(2) == 0;
    for (unsigned node = 0; restarts && node < 3; ++node) {
      run.c[node].kill();
    }
    run.c.heal();
    expect_repair(run);
  });
}

/// No copy of a shard is intact. It waits, and never begins empty.
inline simulation::report run_damage_of_all_copies(std::uint64_t seed) {
  drawn_machines drawn(seed);
  return run_drawn(drawn, [](checked_run& run) {
    begin_service(run);
    run.seen.has_load = false;
    run.c.run_for(2s);
    for (unsigned node = 0; node < 3; ++node) {
      damage(run, node, 0);
    }
    run.c.run_for(60s);
    run.c.check("the wait is named", shows(run.c, 0, "damaged, or lack confirmed events"));
    run.c.check("no loss is accepted without an operator", run.seen.lost_shards.empty());

    (void)admin_request(run.c, 0, "recover " + type_name);
    run.expect_service(30s);
    run.c.check("only that shard is lost", run.seen.lost_shards == std::set<std::uint32_t>{0});
    run.c.run_for(5s);
    run.c.check("the other damaged copies are kept", shows(run.c, 0, "4503599627370496"));
    run.expect_observed(std::vector(run.seen.observed));  // all its records could be read
  });
}

/// Stops the nodes in turn. Then all run again, and the last one returns to its disk of that time,
/// without a network.
///
/// @param alone_for  The time for which it has run alone.
inline void restore_last_node(checked_run& run, duration alone_for) {
  begin_service(run);
  run.seen.has_load = false;
  for (unsigned node = 0; node < 3; ++node) {
    run.c.run_for(node == 2 ? alone_for : duration(3s));
    run.c[node].stop();
  }
  const simulation::disk_image snapshot = run.c[2].save_disk();
  run.seen.has_load = true;
  run.c.heal();
  run.expect_service(30s);
  run.expect_all_copies();
  run.expect_all_voters();
  run.c[2].stop();
  run.c[2].restore_disk(snapshot);
  run.c.partition({2});
  run.c[2].start();
}

inline simulation::report run_restored_last_node(std::uint64_t seed) {
  drawn_machines drawn(seed);
  drawn.options.node.data_dir = "data";
  return run_drawn(drawn, [](checked_run& run) {
    restore_last_node(run, 3s);
    run.c.run_for(15s);
    run.c.check("the node forms no cluster", run.c[2].system().members().empty());
    run.c.check("its wait is named", shows(run.c, 2, "missing_seeds"));

    run.c.heal();
    expect_repair(run);
  });
}

/// The restored node has run alone for so long that it does not wait.
inline simulation::report run_split(std::uint64_t seed) {
  drawn_machines drawn(seed);
  drawn.options.node.data_dir = "data";
  return run_drawn(drawn, [&drawn](checked_run& run) {
    restore_last_node(run, 70s);
    run.seen.has_load = false;
    run.c.run_for(8s);
    run.c.check("it restarts alone", run.c[2].system().members().size() == 1);
    (void)run.c[2].system().ask<Append>(run.seen.list_at(2, 0), UINT64_MAX, 0U).get();
    run.c.run_for(1s);

    run.c.heal();
    run.c.check("one cluster remains",
                poll_until(run.c, [&] { return is_whole(run.c); }, run.c.now() + 20s));
    run.expect_service(30s);
    run.expect_all_copies();
    run.c.run_for(3s);
    run.c.check("the split is loud", drawn.log.count("two clusters have the same id") != 0);
    run.c.check("both histories are kept", drawn.log.count("two histories") != 0);
    run.expect_observed(std::vector(run.seen.observed));
  });
}

/// One clock is wrong at a start, or jumps before its node gets other shards.
inline simulation::report run_wrong_clock(std::uint64_t seed) {
  constexpr int keys = 24;
  simulation::options options = data_nodes();
  options.seed = seed;
  with_data(
      [](data_cluster& nodes) {
        simulation::cluster& c = nodes.c;
        const auto set = nodes[0].set<int>("s");
        for (int key = 0; key < keys; ++key) {
          (void)set.add(key, 100s).get();
        }
        const duration ends_at = c.now() + 100s;
        const duration error = c.below(2) == 0 ? 2h : -2h;
        const auto restarted = static_cast<unsigned>(1 + c.below(2));
        c[restarted].stop();
        c[1].set_wall_clock_error(error);
        c[restarted].start();
        c.run_for(30s);
        c.check("the member is named", shows(c, 0, "The wall clock of node1:1 is 7"));
        c[restarted].stop();
        c[1].set_wall_clock_error({});
        c[restarted].start();

        c.run_for(ends_at - 5s - c.now());
        c.check("no lifetime ends early", set.size().get() == keys);
        c.check("the finding ends", !shows(c, 0, "The wall clock of"));
        c.run_for(10s);
        c.check("no lifetime ends late", set.size().get() == 0);
      },
      open_in_memory, options);
  return {};
}

}  // namespace support::wrong_machine
