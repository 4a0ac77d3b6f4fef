/// @file
/// Random faults of replicated entities, with real replicators, stores, remoting and membership.
/// Each function runs one seed, and throws `testkit::unexpected` for a broken promise.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "support/replicated_run.hpp"

namespace support::replicated {

// Owners that fail.

inline void crash(checked_run& run, unsigned node) {
  run.c.below(2) == 0 ? run.c[node].kill() : run.c[node].cut_power();
}

inline void disturb_owner(checked_run& run, unsigned node) {
  simulation::cluster& c = run.c;
  switch (c.below(5)) {
    case 0:
      c[node].pause();
      break;
    case 1:
      c.partition({node});
      break;
    case 2:
      c[node].set_disk(simulation::disk_state::slow);
      break;
    case 3:  // one replica gets records that another one lacks
      c.hold(node, (node + 1 + static_cast<unsigned>(c.below(c.size() - 1))) % c.size());
      c.run_for(run.up_to(200));
      [[fallthrough]];
    default:
      crash(run, node);
  }
}

inline void wait_for_write(checked_run& run, unsigned node, std::uint32_t shard) {
  const auto end = [&] { return store_of(run.c, run.seen, node)->copy(shard).state().end; };
  (void)run.c.run_until([&, former = end()] { return end() != former; }, duration::seconds(1));
  run.c.run_for(run.up_to(2));
}

inline simulation::report run_failing_owners(std::uint64_t seed) {
  drawn_run drawn(seed);
  drawn.options.nodes = drawn.one_of({3U, 4U});
  return run_drawn(drawn, [](checked_run& run) {
    simulation::cluster& c = run.c;
    for (unsigned round = 0; round < 2; ++round) {
      run.expect_all_copies();
      run.expect_all_voters();
      run.expect_all_copies();
      const auto shard = static_cast<std::uint32_t>(c.below(run.seen.program.num_shards));
      const unsigned owner = run.owner_of(shard);
      wait_for_write(run, owner, shard);
      disturb_owner(run, owner);
      const auto has_successor = [&] {
        return run.owner_of(shard) != owner && run.owner_of(shard) != c.size();
      };
      // Files survive any number of crashes, so the successor fails during its promotion.
      if (c.run_until(has_successor, run.up_to(9000)) && run.seen.program.is_durable &&
          c.below(2) == 0) {
        const unsigned successor = run.owner_of(shard);
        c.run_for(run.up_to(8));
        disturb_owner(run, successor);
      }
      c.run_for(run.up_to(1500));
      c.heal();
      run.expect_service();
    }
    run.expect_history();
    c.sometimes("a record is truncated", [&] { return run.copies.has_truncated(); });
    c.sometimes("a request is repeated after it was applied",
                [&] { return run.seen.has_repeated_applied_request; });
    c.run_for(duration::milliseconds(200));
  });
}

// Stores that fail, and return with another file.

inline void return_with_older_file(checked_run& run, unsigned node) {
  simulation::cluster& c = run.c;
  const simulation::disk_image older = c[node].save_disk();
  c.run_for(duration::milliseconds(300) + run.up_to(1500));
  crash(run, node);
  run.copies.excuse(store_of(c, run.seen, node)->id());
  c[node].restore_disk(older, simulation::disk_parts::journals);
  c.run_for(c.below(3) == 0 ? run.up_to(6000) : run.up_to(20));
  c[node].start();
}

inline void disturb_store(checked_run& run, unsigned node) {
  using enum simulation::disk_state;
  simulation::cluster& c = run.c;
  const std::uint64_t kind = c.below(7);
  if (kind < 2) {
    return_with_older_file(run, node);
  } else if (kind < 4) {
    crash(run, node);
    if (kind == 2) {
      c[node].wipe_disk();
    }
    c.run_for(run.up_to(7000));
  } else {
    // If all stores fail, no shard can move, and each owner must begin a new epoch.
    for (const unsigned each : c.below(4) == 0 ? run.running_nodes() : std::vector{node}) {
      c[each].set_disk(std::array{slow, failing, full}.at(kind - 4));
    }
    c.run_for(run.up_to(3000));
  }
  c.heal();
}

inline simulation::report run_failing_stores(std::uint64_t seed) {
  drawn_run drawn(seed);
  drawn.options.nodes = drawn.one_of({3U, 3U, 4U});
  drawn.options.node.data_dir.clear();  // a node ends when it cannot write its agreed log
  drawn.program.is_durable = true;
  drawn.program.padding = drawn.one_of({0U, 0U, 20'000U});  // a copy needs several pages
  if (drawn.one_of({false, false, true})) {
    drawn.program.replication.min_acks = drawn.program.replication.replicas;
  }
  return run_drawn(drawn, [](checked_run& run) {
    simulation::cluster& c = run.c;
    for (unsigned round = 0; round < 2; ++round) {
      run.expect_all_copies();
      run.expect_all_voters();
      c.run_for(run.up_to(1000));
      run.expect_all_copies();
      disturb_store(run, static_cast<unsigned>(c.below(c.size())));
      run.expect_service(duration::seconds(12));  // a store that has failed is closed for 10 s
    }
    run.expect_all_copies();
    run.expect_history();
    c.sometimes("a copy crosses a compaction", [&] { return run.copies.has_copied_gap(); });
    c.sometimes("an owner releases its shard to a newer copy",
                [&] { return run.copies.has_skipped_epoch(); });
    c.run_for(duration::milliseconds(200));
  });
}

// Few replicas, and networks that fail.

// Without the second node, the first one serves only if `min_acks` allows it.
inline void lose_second_node(checked_run& run) {
  simulation::cluster& c = run.c;
  const bool serves_alone = run.seen.program.replication.min_acks != 1U;
  crash(run, 1);
  c.run_for(duration::milliseconds(500));
  const auto sizes = run.seen.known_sizes;
  const std::uint64_t first_value = run.seen.last_value + 1;
  c.run_for(duration::seconds(9));
  const auto is_new = [&](const observation& each) { return each.value >= first_value; };
  c.check("a write needs min_acks replicas, and no more",
          std::ranges::any_of(run.seen.observed, is_new) == serves_alone);
  c.check("the lists grow with each write", !serves_alone || run.seen.known_sizes != sizes);
}

inline void disturb_links(checked_run& run) {
  using enum simulation::fault_kind;
  for (unsigned each = 0; each < 3; ++each) {
    const std::vector<unsigned> nodes = run.shuffled_nodes();
    const auto kind = std::array{partition, one_way_cut, hold, reset, half_open}.at(run.c.below(5));
    const bool is_lasting = kind != reset && kind != half_open;
    run.c.inject(
        {.kind = kind,
         .lasts = is_lasting ? run.up_to(6000) : duration(),
         .nodes = kind == partition ? std::vector{nodes[0]} : std::vector{nodes[0], nodes[1]}});
    run.c.run_for(run.up_to(3000));
  }
}

inline simulation::report run_few_replicas(std::uint64_t seed) {
  drawn_run drawn(seed);
  drawn.options.nodes = drawn.one_of({2U, 3U, 3U, 4U});
  if (drawn.options.nodes == 2) {
    drawn.options.node.seed_nodes.resize(1);
  }
  const bool may_lose = drawn.one_of({false, false, true});
  if (may_lose) {
    drawn.program.replication.min_acks = 0;
  }
  return run_drawn(drawn, [may_lose](checked_run& run) {
    run.expect_all_copies();
    run.c.run_for(run.up_to(1000));
    run.expect_all_copies();
    const std::vector<observation> early = run.seen.observed;
    run.c.run_for(duration::milliseconds(100));
    run.c.size() == 2 ? lose_second_node(run) : disturb_links(run);
    run.c.heal();
    run.expect_service();
    run.expect_all_copies();
    may_lose ? run.expect_observed(early) : run.expect_history();
    run.c.sometimes("a replica leaves the set, and joins it again",
                    [&] { return run.copies.has_rejoined(); });
    run.c.run_for(duration::milliseconds(200));
  });
}

}  // namespace support::replicated
