/// @file
/// Faults and operations under which replication promises to lose nothing. Each `run_` function
/// runs one seed.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>

#include "support/copies_operator.hpp"

namespace support::copies {

/// Begins a fault that destroys no data.
inline void disturb(promise_run& run, unsigned node) {
  simulation::node& machine = run.c[node];
  switch (run.c.below(run.seen.program.is_durable ? 7 : 3)) {
    case 0:
      run.note(node, "pauses");
      machine.pause();
      break;
    case 1:
      run.note(node, "is cut off");
      run.c.partition({node});
      break;
    case 2:
      run.note(node, "has a slow link");
      machine.set_bandwidth(2000);
      break;
    case 3:
      run.note(node, "has a hung disk");
      machine.set_disk_delay(duration::max());
      break;
    case 4:
      run.note(node, "has a crawling disk");
      machine.set_disk_delay(run.up_to(3s));
      break;
    case 5:
      run.note(node, "has a full disk");
      machine.set_disk(simulation::disk_state::full);
      break;
    default:
      run.crash(node);
  }
}

/// Ends the faults of a machine, and starts it if it is down.
inline void repair(promise_run& run, unsigned node) {
  run.note(node, "is repaired");
  simulation::node& machine = run.c[node];
  run.c.mend({.kind = simulation::fault_kind::partition, .nodes = {node}});
  machine.resume();
  machine.set_bandwidth(0);
  machine.set_disk_delay({});
  machine.set_disk(simulation::disk_state::good);
  if (!machine.is_up()) {
    run.start(node);
  }
}

/// Adds 1 MiB to the lists in each round.
inline void add_ballast(promise_run& run, unsigned rounds) {
  for (unsigned round = 0; round < rounds; ++round) {
    await(run, "all shards serve", all_reply(run, run.running(), (1U << 20U) / list_count));
  }
}

/// Returns the lost machine, which is still down.
inline unsigned lose_during_faults(promise_run& run) {
  const machines nodes = run.running();
  for (const unsigned each : without(nodes, run.any_of(nodes))) {
    if (!run.one_in(5)) {
      disturb(run, each);
      run.c.run_for(run.up_to(run.one_in(2) ? 100ms : 3000ms));
    }
  }
  run.c.run_for(run.up_to(6s));
  const unsigned lost = run.one_in(4) ? run.any_of(nodes) : run.weakest_owner();
  run.lose(lost);
  for (const unsigned each : without(nodes, lost)) {
    run.c.run_for(run.up_to(1s));
    repair(run, each);
  }
  return lost;
}

/// Rule 1. The machine is replaced at its address, at a new one, or not at all.
inline simulation::report run_lost_disk(std::uint64_t seed) {
  return run_scenario(drawn_settings(seed), [](promise_run& run) {
    const unsigned lost = lose_during_faults(run);
    if (!run.one_in(3)) {
      repair(run, lost);
      return;
    }
    run.counts_copies = run.drawn.hosts > 3;  // `forget` may leave two hosts
    if (run.one_in(2)) {
      run.start(run.drawn.hosts);
    }
  });
}

/// Starts `hosts` nodes. Those with data spawn late or open their files late.
inline void start_with_late_files(promise_run& run, unsigned hosts) {
  const casty::cluster_options& options = run.drawn.options.node;
  const duration limit = run.one_in(6) ? 55s : 8s;
  const bool opens_late = options.data_dir.empty() && run.one_in(3);
  machines opening;
  for (unsigned each = 0; each < hosts; ++each) {
    const bool has_file = replicated::store_of(run.c, run.seen, each) != nullptr;
    run.start(each, has_file && !opens_late ? run.up_to(limit) : duration());
    if (has_file && opens_late) {
      run.note(each, "has a hung disk");
      run.c[each].set_disk_delay(duration::max());
      opening.push_back(each);
    }
  }
  run.c.run_for(opens_late ? run.up_to(limit) : duration());
  for (const unsigned each : opening) {
    repair(run, each);
    run.c.run_for(run.up_to(1s));
  }
}

inline void restart_all(promise_run& run) {
  const machines nodes = run.running();
  if (run.one_in(3)) {  // this file is outdated at the restart
    run.crash(run.any_of(nodes));
    run.c.run_for(run.up_to(6s));
  }
  std::ranges::for_each(run.running(), [&](unsigned each) { run.crash(each); });
  if (!run.one_in(4)) {
    run.lose(run.any_of(nodes));
  }
  start_with_late_files(run, run.drawn.hosts);
}

inline void grow_to_three(promise_run& run) {
  for (const unsigned each : run.running()) {
    run.one_in(2) ? run.stop(each) : run.crash(each);
  }
  run.drawn.set_founders(3);
  start_with_late_files(run, 3);
}

/// Rule 2.
inline simulation::report run_late_files(std::uint64_t seed) {
  drawn_settings drawn(seed);
  drawn.program.is_durable = true;
  if (!drawn.one_in(3)) {
    drawn.set_founders(drawn.one_of({1U, 3U, 3U}));
    return run_scenario(drawn, restart_all);
  }
  drawn.hosts = drawn.one_of({1U, 1U, 2U});
  drawn.set_founders(drawn.hosts);
  drawn.program.replication.min_acks.reset();
  return run_scenario(drawn, grow_to_three);
}

/// Stops a node, starts `successor`, and waits only for its readiness.
inline void replace(promise_run& run, unsigned node, unsigned successor) {
  run.stop(node);
  const auto sizes = run.seen.known_sizes;
  if (successor != node) {  // the volume moves to a new address
    run.c[successor].restore_disk(run.c[node].save_disk(), simulation::disk_parts::journals);
    run.c[node].wipe_disk();
    run.gone.insert(node);
  }
  run.c[successor].set_version("2");
  run.start(successor);
  await(run, "the new node is ready", [&] { return run.is_ready(successor); }, 400s);
  for (unsigned list = 0; run.drawn.hosts == 3 && list < list_count; ++list) {
    run.check("promise 3: a ready node has its copies",
              run.stored(successor, list) >= sizes.at(list));
  }
}

inline void update_all(promise_run& run) {
  const unsigned last = run.drawn.hosts - 1;
  for (const unsigned each : run.running()) {
    replace(run, each, each == last && run.one_in(2) ? last + 1 : each);
  }
}

/// Adds a node, and removes the former ones until one, two or three nodes are left.
inline void scale(promise_run& run) {
  const unsigned added = run.drawn.hosts;
  run.start(added);
  await(run, "the new node is ready", [&] { return run.is_ready(added); }, 400s);
  const std::uint64_t left = run.seen.program.replication.min_acks ? 3 : 1 + run.c.below(3);
  while (run.running().size() > left) {
    run.counts_copies = run.running().size() > 2;
    run.stop(run.any_of(without(run.running(), added)));
    settle(run);
  }
}

/// Rule 4. A copy of all data takes 20 s, or in some runs two minutes.
inline simulation::report run_rolling_update(std::uint64_t seed) {
  drawn_settings drawn(seed);
  drawn.program.is_durable = drawn.one_in(4);
  drawn.program.snapshots = {};  // they would delete the ballast
  drawn.program.has_clients = drawn.one_in(4);
  return run_scenario(drawn, [](promise_run& run) {
    const bool scales = run.one_in(3);
    const bool is_large =
        !scales && run.drawn.hosts == 3 && !run.seen.program.has_clients && run.one_in(6);
    add_ballast(run, is_large ? 12 : 2);
    for (unsigned each = 0; each < run.c.size(); ++each) {
      run.c[each].set_bandwidth(100'000);
    }
    // The lists grow, and later their reads alone would fill the links.
    run.world().at(run.world().now() + duration(30s), [&run] { run.seen.has_load = false; });
    scales ? scale(run) : update_all(run);
  });
}

inline void cut_off_minority(promise_run& run) {
  machines majority = run.running();
  machines minority;
  while (majority.size() > minority.size() + 2) {
    minority.push_back(run.any_of(majority));
    std::erase(majority, minority.back());
    run.note(minority.back(), "is on the smaller side");
  }
  run.c.partition(minority);
  run.c.run_for(run.up_to(5s));
  run.check("rule 5: the larger side serves all shards",
            holds_within(run, 40s, all_reply(run, majority)));
  run.c.mend({.kind = simulation::fault_kind::partition, .nodes = minority});
}

/// Rule 5. Both sides reach the outside log. On a side of two, the floor alone does not help.
inline simulation::report run_partition(std::uint64_t seed) {
  drawn_settings drawn(seed);
  drawn.use_outside_log();
  drawn.hosts = drawn.one_of({3U, 4U, 5U, 5U});
  drawn.program.num_shards = 6;
  return run_scenario(drawn, cut_off_minority);
}

/// A few rounds of writes may be slow, because shards move.
inline void expect_fast_writes(promise_run& run, const machines& nodes, const std::string& cause) {
  unsigned slow_rounds = 0;
  for (unsigned round = 0; round < 16; ++round) {
    const condition have_replied = all_reply(run, nodes);
    (void)have_replied();
    run.c.run_for(500ms);
    slow_rounds += have_replied() ? 0 : 1;
  }
  run.check("rule 6: writes do not wait for " + cause, slow_rounds <= 4);
}

inline void slow_down_disk(promise_run& run) {
  const unsigned slow = run.weakest_owner();
  const machines others = without(run.running(), slow);
  const bool hangs = run.one_in(2);
  run.note(slow, hangs ? "has a hung disk" : "has a crawling disk");
  run.c[slow].set_disk_delay(hangs ? duration::max() : duration(1500ms) + run.up_to(2s));
  const bool is_named =
      holds_within(run, 15s, [&] { return contains(run.waits(slow), "slow_store"); });
  run.c.run_for(8s);
  expect_fast_writes(run, others, "a slow disk");
  run.check("promise 5: the status names a slow store", is_named);
  repair(run, slow);
}

/// The type has one shard. The slow node is neither its owner nor the leader.
inline void slow_down_copy(promise_run& run) {
  const unsigned owner = run.weakest_owner();
  machines others = without(run.running(), owner);
  std::erase_if(others, [&](unsigned each) {
    return contains(run.status(owner), R"("leader":")" + run.c[each].address());
  });
  const simulation::fault delay{.kind = simulation::fault_kind::delay,
                                .nodes = {run.any_of(others), owner},
                                .amount = (duration(600ms) + run.up_to(300ms)).count()};
  run.note(delay.nodes.front(), "replies late");
  run.c.inject(delay);
  run.c.run_for(8s);
  expect_fast_writes(run, {owner}, "a slow copy");
  run.c.mend(delay);
}

inline void catch_up(promise_run& run) {
  add_ballast(run, 4);
  const unsigned empty = run.any_of(run.running());
  run.lose(empty);
  const machines others = run.running();
  await(run, "all shards serve", all_reply(run, others));
  run.c[empty].set_bandwidth(200'000);
  run.start(empty);
  run.check("the node joins", holds_within(run, 60s, [&] { return is_whole(run.c); }));
  run.c.run_for(2s);
  const bool is_named = contains(run.waits(empty), R"("reason":"copies")");
  expect_fast_writes(run, others, "a node that catches up");
  run.check("promise 5: the status names missing copies", is_named);
}

/// Rule 6.
inline simulation::report run_slow_parts(std::uint64_t seed) {
  drawn_settings drawn(seed);
  const auto scenario = drawn.one_of({slow_down_disk, slow_down_copy, catch_up});
  if (scenario == slow_down_disk) {
    drawn.program.is_durable = true;
  } else {
    drawn.hosts = 3;                                                // each has a copy of each shard
    drawn.options.node.profile = casty::cluster_profile::standard;  // its leases bear the delays
    drawn.program.num_shards = scenario == catch_up ? 3 : 1;
    drawn.program.snapshots = {};
  }
  return run_scenario(drawn, scenario);
}

/// Three random episodes. The cluster settles between them, so each may lose one machine.
inline simulation::report run_mix(std::uint64_t seed) {
  return run_scenario(drawn_settings(seed), [](promise_run& run) {
    const std::array<void (*)(promise_run&), 5> episodes{
        [](promise_run& same) { repair(same, lose_during_faults(same)); },
        [](promise_run& same) {
          const unsigned node = same.any_of(same.running());
          replace(same, node, node);
        },
        cut_off_minority, restart_all, slow_down_disk};  // the last two need files
    for (unsigned count = 0; count < 3; ++count) {
      episodes.at(run.c.below(run.seen.program.is_durable ? 5 : 3))(run);
      settle(run);
    }
  });
}

}  // namespace support::copies
