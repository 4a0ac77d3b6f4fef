/// @file
/// Faults at the moments that random faults seldom hit. Each `run_` function runs one seed, on
/// three nodes with one shard.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <vector>

#include "support/replicated_scenarios.hpp"

namespace support::replicated {

struct shard_nodes {
  unsigned owner;
  unsigned replica;
  unsigned victim;  // the other replica
};

inline simulation::report run_race(std::uint64_t seed, const std::function<void(settings&)>& change,
                                   void (*race)(checked_run& run, const shard_nodes& nodes)) {
  drawn_run drawn(seed);
  drawn.options.node.data_dir = "data";
  drawn.options.node.profile = casty::cluster_profile::standard;
  drawn.program.num_shards = 1;
  drawn.program.replication = {.replicas = 2, .min_acks = 1};
  change(drawn.program);
  return run_drawn(drawn, [race](checked_run& run) {
    run.expect_all_copies();
    run.c.run_for(duration::seconds(1) + run.up_to(500));
    run.expect_all_copies();
    const unsigned owner = run.owner_of(0);
    const auto step = static_cast<unsigned>(1 + run.c.below(2));
    race(run, {owner, (owner + step) % 3, (owner + 3 - step) % 3});
    run.c.heal();
    run.expect_service();
    run.expect_history();
  });
}

inline bool is_in_set_of(checked_run& run, unsigned viewer, unsigned node) {
  const std::shared_ptr<const copy_view> view = view_of(run.c[viewer]);
  return view != nullptr && std::ranges::count(view->shards[0].copies.in_sync,
                                               store_of(run.c, run.seen, node)->id()) != 0;
}

inline void cut_off_victim(checked_run& run, const shard_nodes& nodes) {
  run.c.hold(nodes.owner, nodes.victim);
  (void)run.c.run_until([&] { return !is_in_set_of(run, nodes.owner, nodes.victim); },
                        duration::seconds(3));
}

/// A replica joins although the stream has new records in each of its round trips.
inline simulation::report run_distant_replica(std::uint64_t seed) {
  const auto race = [](checked_run& run, const shard_nodes& nodes) {
    cut_off_victim(run, nodes);
    run.c.release(nodes.owner, nodes.victim);
    run.c.inject({.kind = simulation::fault_kind::delay,
                  .nodes = {nodes.owner, nodes.victim},
                  .amount = duration::milliseconds(250).count()});
    run.expect_all_copies(duration::seconds(6));
  };
  return run_race(seed, [](settings&) {}, race);
}

/// The owner confirms records without one replica, and dies before the other one learns of it.
inline simulation::report run_unknown_confirmation(std::uint64_t seed) {
  const auto race = [](checked_run& run, const shard_nodes& nodes) {
    cut_off_victim(run, nodes);
    run.c.hold(nodes.owner, nodes.replica);
    run.c[nodes.victim].set_disk(simulation::disk_state::slow);
    run.c.run_for(duration::milliseconds(150));
    run.c[nodes.owner].cut_power();
    run.c.run_for(duration::seconds(9));
  };
  return run_race(seed, [](settings& program) { program.is_durable = true; }, race);
}

/// The notes of a former owner reach a replica when it follows the next one.
inline simulation::report run_late_notes(std::uint64_t seed) {
  const auto race = [](checked_run& run, const shard_nodes& nodes) {
    cut_off_victim(run, nodes);
    (void)admin_request(run.c, nodes.owner, "drain");
    (void)run.c.run_until([&] { return is_in_set_of(run, nodes.replica, nodes.victim); },
                          duration::seconds(4));
    run.c.run_for(run.up_to(1000));
  };
  return run_race(seed, [](settings& program) { program.is_durable = false; }, race);
}

/// A node becomes a member again, and then all refs between the nodes end.
inline simulation::report run_ended_links(std::uint64_t seed) {
  const auto race = [](checked_run& run, const shard_nodes& nodes) {
    simulation::cluster& c = run.c;
    if (c.below(2) == 0) {
      c[nodes.victim].pause();
      c.run_for(duration::seconds(7) + run.up_to(2000));
      c[nodes.victim].resume();
    } else {  // a lookup for the former member finds the new process
      c[nodes.victim].kill();
      c.run_for(run.up_to(100));
      c[nodes.victim].start();
    }
    c.run_for(duration::seconds(3));
    run.expect_all_copies();
    run.expect_all_voters();
    for (unsigned each = 0; each < c.size(); ++each) {
      c.partition({each});
    }
    c.run_for(duration::seconds(16));
    c.heal();
    c.run_for(duration::seconds(10));
    const std::uint64_t first_value = run.seen.last_value + 1;
    c.run_for(duration::seconds(1));
    c.check("writes are confirmed again",
            std::ranges::any_of(run.seen.observed, [&](const observation& each) {
              return each.value >= first_value;
            }));
  };
  const auto change = [](settings& program) {
    program.is_durable = true;
    program.replication.min_acks = 2;  // so each link is needed
  };
  return run_race(seed, change, race);
}

/// The owner dies while an in-sync replica catches up from an older file.
inline simulation::report run_incomplete_successor(std::uint64_t seed) {
  const auto race = [](checked_run& run, const shard_nodes& nodes) {
    simulation::cluster& c = run.c;
    const simulation::disk_image older = c[nodes.victim].save_disk();
    c.run_for(duration::milliseconds(500));
    c[nodes.victim].kill();
    run.copies.excuse(store_of(c, run.seen, nodes.victim)->id());
    c[nodes.victim].restore_disk(older, simulation::disk_parts::journals);
    c[nodes.victim].start();
    const auto is_incomplete = [&] {
      return !casty::replication::is_complete(store_of(c, run.seen, nodes.victim)->copy(0).state());
    };
    (void)c.run_until(is_incomplete, duration::seconds(5));
    c[nodes.owner].cut_power();
    c.run_for(duration::seconds(7));
  };
  const auto change = [](settings& program) {
    program.is_durable = true;
    program.replication.min_acks = 2;  // so the older file stays in the set
  };
  return run_race(seed, change, race);
}

}  // namespace support::replicated
