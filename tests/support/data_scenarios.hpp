/// @file
/// Random faults of distributed data, with real handles, sharding, replication and membership. Each
/// function runs one seed, and throws `testkit::unexpected` for a broken promise.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "support/data_run.hpp"

namespace support::data {

// The owner applies changes that it cannot confirm.
inline void crash_unheard(checked_run& run, unsigned node, duration after) {
  for (unsigned other = 0; other < run.c.size(); ++other) {
    if (other != node) {
      run.c.hold(node, other);
    }
  }
  run.c.run_for(after);
  run.crash(node);
}

inline void disturb_owner(checked_run& run, unsigned node) {
  simulation::cluster& c = run.c;
  switch (c.below(6)) {
    case 0:
      run.pause(node);
      break;
    case 1:
      c.partition({node});
      break;
    case 2:
      c[node].stop();
      break;
    case 3:
    case 4:
      crash_unheard(run, node, run.up_to(700));
      break;
    default:
      run.crash(node);
  }
}

/// The owner of a shard is killed, paused or cut off, or it leaves.
inline simulation::report run_failing_owners(std::uint64_t seed) {
  return run_drawn(drawn_run(seed), [](checked_run& run) {
    const unsigned owner = run.owner_of(run.c.below(2) == 0 ? "hits" : "lock");
    if (run.seen.permits["lock"].holders.size() > 1) {
      run.c.reached("an owner fails while others wait for a lock");
    }
    disturb_owner(run, owner);
    run.c.run_for(run.up_to(9000));
    run.c.heal();
    run.expect_service();
  });
}

/// The counter's owner dies with changes that only its own clients can have read.
inline simulation::report run_unheard_owner(std::uint64_t seed) {
  return run_drawn(drawn_run(seed), [](checked_run& run) {
    crash_unheard(run, run.owner_of("hits"), duration::milliseconds(500) + run.up_to(1000));
    run.c.run_for(run.up_to(9000));
    run.c.heal();
    run.expect_service();
  });
}

// Returns the node that holds the lock. It keeps it, and all other grants stay, too.
inline unsigned freeze_holder(checked_run& run) {
  run.seen.keeps_grants = true;
  run.c.check(
      "somebody gets the lock",
      run.wait_until([&] { return !run.seen.holders_of("lock").empty(); }, duration::seconds(10)));
  return run.seen.holders_of("lock").front().node;
}

/// A holder is killed, paused or cut off. It may also be a party and a consumer.
inline simulation::report run_failing_holders(std::uint64_t seed) {
  return run_drawn(drawn_run(seed), [](checked_run& run) {
    simulation::cluster& c = run.c;
    const unsigned node = freeze_holder(run);
    const std::uint64_t token = run.seen.holders_of("lock").front().token;
    if (run.seen.queue.reservations[node] != 0) {
      c.reached("a consumer fails with a reservation");
    }
    const std::uint64_t kind = c.below(4);
    kind == 0 ? run.pause(node) : kind == 1 ? c.partition({node}) : run.crash(node);
    // This waiter has no timeout, so it does not delay the grant.
    const auto has_waiter_won = std::make_shared<bool>(false);
    run.seen.objects.at(run.other_than(node))
        .lock("lock")
        .hold()
        .then([=](const casty::result<casty::held_lock>& held) {
          *has_waiter_won = held.has_value();
        });
    const auto is_granted_again = [&] {
      return *has_waiter_won || *run.seen.permits["lock"].tokens.rbegin() > token;
    };
    c.check("the lock of a failed holder is free within 10 s",
            run.wait_until(is_granted_again, duration::seconds(10)));
    c.run_for(run.up_to(1500));
    run.seen.keeps_grants = false;
    c.heal();
    run.expect_service();
    c.sometimes("a holder is notified of its loss", [&] { return run.seen.lost_grants != 0; });
  });
}

/// Only the link between the holder and the owner fails.
inline simulation::report run_failing_link(std::uint64_t seed) {
  return run_drawn(drawn_run(seed), [](checked_run& run) {
    simulation::cluster& c = run.c;
    const unsigned owner = run.owner_of("lock");
    const unsigned holder = freeze_holder(run);
    const unsigned other = holder == owner ? run.other_than(owner) : holder;
    const std::uint64_t kind = c.below(3);
    kind == 0   ? c.cut(owner, other)
    : kind == 1 ? c.cut_one_way(owner, other)
                : c.cut_one_way(other, owner);
    c.run_for(run.up_to(8000));
    run.seen.keeps_grants = false;
    c.run_for(run.up_to(4000));
    c.heal();
    run.expect_service();
  });
}

/// Connections break, and batches are repeated.
inline simulation::report run_broken_connections(std::uint64_t seed) {
  drawn_run drawn(seed);
  drawn.program.has_pages = drawn.one_of({false, false, true});
  return run_drawn(drawn, [](checked_run& run) {
    simulation::cluster& c = run.c;
    for (unsigned each = 0; each < 4; ++each) {
      const unsigned from = run.any_node();
      const unsigned to = run.other_than(from);
      const std::uint64_t kind = c.below(4);
      if (kind == 0) {
        c.leave_half_open(from, to);
      } else if (kind == 1) {  // longer than a client waits for a reply
        c.hold(from, to);
        c.run_for(duration::seconds(3) + run.up_to(500));
        c.release(from, to);
      } else {
        c.reset(from, to);
      }
      c.run_for(run.up_to(1000));
    }
    c.heal();
    run.expect_service();
  });
}

/// Disks fail, or the database.
inline simulation::report run_failing_storage(std::uint64_t seed) {
  using enum simulation::disk_state;
  drawn_run drawn(seed);
  drawn.program.store =
      drawn.one_of({data_settings::medium::files, data_settings::medium::database});
  drawn.program.padding = drawn.one_of({0U, 20'000U, 100'000U});
  return run_drawn(drawn, [](checked_run& run) {
    simulation::cluster& c = run.c;
    const unsigned node = c.below(2) == 0 ? run.owner_of("hits") : run.any_node();
    if (run.seen.program.store == data_settings::medium::database) {
      for (unsigned each = 0; each < 6; ++each) {
        c.set_database(c.below(3) == 0 ? simulation::database_state::slow
                                       : simulation::database_state::down);
        c.run_for(run.up_to(c.below(2) == 0 ? 20 : 1000));
        c.set_database(simulation::database_state::good);
        c.run_for(run.up_to(800));
      }
    } else if (c.below(4) == 0) {
      run.crash(node);
      c[node].wipe_disk();
    } else {
      c[node].set_disk(std::array{slow, failing, full}.at(c.below(3)));
    }
    c.run_for(run.up_to(3000));
    c.heal();
    run.expect_service();
  });
}

/// Both copies of a shard die, while the holder of its lock is cut off.
inline simulation::report run_lost_shard(std::uint64_t seed) {
  drawn_run drawn(seed);
  drawn.options.nodes = 5;
  drawn.options.node.profile = casty::cluster_profile::standard;
  drawn.program.store = data_settings::medium::memory;
  drawn.program.padding = 0;
  drawn.program.options = {.num_shards = 1, .replication = {.replicas = 1}};
  return run_drawn(drawn, [](checked_run& run) {
    simulation::cluster& c = run.c;
    const unsigned holder = freeze_holder(run);
    const auto& services = casty::detail::cluster_services_of(c[holder].system());
    const auto view = services.copies.view_of("data");
    std::vector<unsigned> keepers;
    for (const casty::cluster::store_row& store : view->stores) {
      for (unsigned node = 0; node < c.size(); ++node) {
        if (c[node].address() == store.address && is_in_sync(view->shards[0].copies, store.id)) {
          keepers.push_back(node);
        }
      }
    }
    run.seen.may_lose_data = true;
    for (const unsigned node : keepers) {
      c[node].kill();
    }
    c.run_for(duration::seconds(9));  // the others remove them
    // The shard is lost when both have returned. The holder learns of that late, or never.
    if (c[holder].is_up()) {
      c.inject(
          {.kind = simulation::fault_kind::partition, .lasts = run.up_to(8000), .nodes = {holder}});
    }
    for (const unsigned node : keepers) {
      c[node].start();
    }
    c.run_for(duration::seconds(9));
    run.seen.keeps_grants = false;
    c.heal();
    run.expect_service(duration::seconds(40));
    c.sometimes("a holder is notified of its loss", [&] { return run.seen.lost_grants != 0; });
  });
}

/// All nodes stop and return, in clusters of one to three nodes.
inline simulation::report run_restarts(std::uint64_t seed) {
  drawn_run drawn(seed);
  drawn.options.nodes = drawn.one_of({1U, 2U, 3U, 3U});
  drawn.options.node.seed_nodes.resize(drawn.options.nodes == 3 ? 3 : 1);
  drawn.options.node.data_dir = drawn.one_of({"", "data"});
  drawn.program.store = drawn.one_of({data_settings::medium::files, data_settings::medium::files,
                                      data_settings::medium::database});
  if (drawn.options.nodes == 1) {
    drawn.program.options.replication.min_acks.reset();
  }
  return run_drawn(drawn, [](checked_run& run) {
    simulation::cluster& c = run.c;
    const bool is_orderly = c.below(3) == 0;
    for (unsigned node = c.size(); node-- != 0;) {
      is_orderly ? c[node].stop() : run.crash(node);
      c.run_for(run.up_to(50));
    }
    c.run_for(run.up_to(2000));
    c.heal();
    run.expect_service(duration::seconds(35));
  });
}

}  // namespace support::data
