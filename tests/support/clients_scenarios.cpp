#include "support/clients_scenarios.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "casty/testkit/test_system.hpp"
#include "cluster/clients/client_messages.hpp"
#include "support/admin_request.hpp"
#include "support/clients_program.hpp"
#include "support/copied_state.hpp"

namespace support::clients {

namespace {

using namespace std::chrono_literals;
using medium = data::data_settings::medium;
using simulation::fault_kind;

// Any three consecutive seeds have both profiles, and the agreed log in a store.
run_settings drawn_settings(std::uint64_t seed, unsigned members = 3) {
  run_settings drawn(seed, members);
  casty::testkit::seeded_random random(seed);
  casty::cluster_options& node = drawn.options.node;
  node.workers = random.next() % 2 == 0 ? 1 : 2;
  node.profile = seed % 2 == 0 ? casty::cluster_profile::fast : casty::cluster_profile::standard;
  if (seed % 3 == 0) {
    using enum casty::agreed_log_engine;
    node.agreed_log.engine = random.next() % 2 == 0 ? etcd : postgres;
    node.seed_nodes.clear();
  } else {
    node.data_dir = "data";
  }
  drawn.data.store = random.next() % 2 == 0 ? medium::files : medium::database;
  drawn.replicates_wallets = random.next() % 2 == 0;
  return drawn;
}

// While only one member is down at a time, the cluster needs no files.
run_settings drawn_with_memory(std::uint64_t seed, unsigned members = 3) {
  run_settings drawn = drawn_settings(seed, members);
  if (seed % 5 < 2) {
    drawn.options.node.data_dir.clear();
    drawn.data.store = medium::memory;
  }
  return drawn;
}

void settle(const client_run& run) {
  run.expect_recovery();
  run.expect_service();
  run.c.run_for(run.up_to(500ms));
}

void expect_no_failure(const client_run& run) {
  run.expect_history();
  run.c.check("the sessions outlast the members", run.seen.ended_sessions == 0);
  run.c.check("no transfer fails: " + run.seen.booking_failure, run.seen.booking_failure.empty());
}

void inject_absence(const client_run& run, unsigned node, duration lasts) {
  run.c.inject({.kind = run.c.below(2) == 0 ? fault_kind::pause : fault_kind::partition,
                .lasts = lasts,
                .nodes = {node}});
}

void take_lock_from(const client_run& run, unsigned waiter, const casty::held_lock& former) {
  run.expect("the waiter gets the lock", [&] {
    const auto next = run[waiter].data.lock("lock").hold(30s).wait();
    run.c.check("a lock has one holder", !next || !former.is_held());
    run.c.check("tokens grow", !next || next->token() > former.token());
    return next.has_value();
  });
}

void apply_random_command(copied_state& real, casty::testkit::seeded_random& random) {
  namespace cluster = casty::cluster;
  const std::vector<cluster::member_id> members = real.state().member_ids();
  const cluster::member_id member = members[random.next() % members.size()];
  const auto shard = static_cast<std::uint32_t>(random.next() % real.num_shards());
  const std::uint64_t choice = random.next() % 16;
  if (choice < 2 || !real.state().get().copies.contains("accounts")) {
    real.open(member, 100 + member);
  } else if (choice < 5) {
    real.assign(shard, member);
  } else if (choice < 7) {
    real.release(shard, member);
  } else if (choice < 10) {
    real.set(shard, {100 + real.owner(shard).owner, 100 + member});
  } else if (choice == 10 && members.size() > 2) {
    real.remove(member);
  } else if (choice == 10) {
    real.join("node" + std::to_string(random.next() % 9) + ":1");
  } else {
    const std::array<cluster::change, 5> others{
        cluster::close_store{"accounts"}, cluster::drain_store{"accounts", 100 + member},
        cluster::recover_shards{"accounts", {{shard, real.row(shard).version}}},
        cluster::raise_epochs{"accounts", real.owner(shard).epoch + (random.next() % 100)},
        cluster::use_shards{"other", {2, "Other"}, true}};
    real.apply(member, others.at(choice - 11));
  }
}

}  // namespace

simulation::report run_random_faults(std::uint64_t seed) {
  run_settings drawn = drawn_settings(seed);
  drawn.options.length = 30s;
  drawn.options.faults = simulation::fault_options::all();
  drawn.options.faults.every = 2s;
  drawn.options.faults.longest = seed % 5 == 0 ? 28s : 8s;  // members erase a client after 20 s
  std::erase(drawn.options.faults.kinds, fault_kind::lost_disk);
  return run_program(drawn, [](client_run& run) {
    run.seen.has_load = true;
    run.expect("the faults end", [&] { return run.c.now() >= duration(30s); });
    run.c.heal();
    settle(run);
    run.expect_history();
    if (run.seen.ended_sessions != 0) {
      run.c.reached("a session ends");
    }
  });
}

simulation::report run_member_failures(std::uint64_t seed) {
  return run_program(drawn_with_memory(seed), [](client_run& run) {
    constexpr std::array kinds{fault_kind::kill, fault_kind::power_cut, fault_kind::pause,
                               fault_kind::partition};
    settle(run);
    for (unsigned round = 0; round < 2; ++round) {
      const auto member = round == 0 ? run.seen.leader : static_cast<unsigned>(run.c.below(3));
      const duration lasts = run.up_to(12s);
      run.c.inject(
          {.kind = kinds.at(run.c.below(kinds.size())), .lasts = lasts, .nodes = {member}});
      run.c.run_for(lasts + 1ms);
      settle(run);
    }
    expect_no_failure(run);
  });
}

simulation::report run_rolling_update(std::uint64_t seed) {
  return run_program(drawn_with_memory(seed), [](client_run& run) {
    for (const unsigned member : run.members()) {  // so this client skips states
      run.c.inject(
          {.kind = fault_kind::delay, .nodes = {member, 4}, .amount = run.up_to(80ms).count()});
      run.c.inject(
          {.kind = fault_kind::delay, .nodes = {4, member}, .amount = run.up_to(80ms).count()});
    }
    settle(run);
    for (const unsigned member : run.members()) {
      run.c[member].stop();
      run.c.run_for(run.up_to(2s));
      run.c[member].set_version("2");
      run.c[member].start();
      settle(run);
    }
    expect_no_failure(run);
    run.expect("all tells arrive in order", [&] { return run.have_all_notes_arrived(); }, 5s);
  });
}

simulation::report run_replacement(std::uint64_t seed) {
  return run_program(drawn_with_memory(seed, 6), [](client_run& run) {
    for (unsigned later = 3; later < 6; ++later) {
      run.c[later].kill();
    }
    settle(run);
    for (unsigned founder = 0; founder < 3; ++founder) {
      run.c[founder + 3].start();
      run.expect_recovery();
      (void)admin_request(run.c, founder, "drain");  // otherwise its copies are awaited
      run.c.run_for(run.up_to(1s));
      run.c[founder].stop();
      settle(run);
    }
    run.c[run.seen.leader].kill();  // no seed can name the next one
    run.c.run_for(1s);
    run.expect_service();
    expect_no_failure(run);
  });
}

simulation::report run_full_restart(std::uint64_t seed) {
  run_settings drawn = drawn_settings(seed);
  if (seed % 3 == 1) {
    drawn.options.node.data_dir.clear();
  }
  return run_program(drawn, [](client_run& run) {
    settle(run);
    const bool is_orderly = run.c.below(3) == 0;
    for (const unsigned member : run.members()) {
      is_orderly ? run.c[member].stop() : run.c[member].kill();
    }
    run.c.run_for(run.up_to(run.c.below(2) == 0 ? 1s : 30s));
    run.c.heal();
    settle(run);
    run.expect_history();
  });
}

simulation::report run_absent_holder(std::uint64_t seed) {
  return run_program(drawn_with_memory(seed), [](client_run& run) {
    run.expect_recovery();
    const casty::held_lock held = run[3].data.lock("lock").hold(30s).get();
    run.c.run_for(run.up_to(1s));
    inject_absence(run, 3, {});
    if (run.c.below(2) == 0) {
      run.c.inject({.kind = fault_kind::kill,
                    .at = run.c.now() + run.up_to(6s),
                    .nodes = {static_cast<unsigned>(run.c.below(3))}});
    }
    take_lock_from(run, 4, held);
    run.c.heal();
    settle(run);
    run.c.check("a lost lock does not return", !held.is_held());
  });
}

simulation::report run_lost_lock(std::uint64_t seed) {
  run_settings chosen(seed, 5);
  chosen.data.options = {.num_shards = 1, .replication = {.replicas = 1}};
  return run_program(chosen, [](client_run& run) {
    simulation::cluster& c = run.c;
    run.expect_recovery();
    const casty::held_lock held = run[5].data.lock("lock").hold(30s).get();
    run.expect_recovery();
    const auto before = run.copies(0, "data");
    for (const casty::cluster::store_row& store : before->stores) {
      for (const unsigned member : run.members()) {
        if (c[member].address() == store.address &&
            is_in_sync(before->shards[0].copies, store.id)) {
          c[member].kill();
        }
      }
    }
    c.run_for(run.up_to(1s) + 9s);
    c.heal();  // the shard is lost when both nodes have returned without it
    const auto is_lost = [&] {
      return run.copies(run.seen.leader, "data")->shards.at(0).copies.lost_at != 0;
    };
    c.eventually("the shard is lost", is_lost, 30s);
    if (c.below(4) != 0) {
      inject_absence(run, 5, run.up_to(12s));
    }
    take_lock_from(run, 6, held);
  });
}

simulation::report run_restart_under_lock(std::uint64_t seed) {
  run_settings drawn = drawn_settings(seed);
  if (seed % 3 == 1) {
    drawn.options.node.data_dir.clear();
  } else {
    drawn.data.store = medium::memory;
  }
  return run_program(drawn, [](client_run& run) {
    run.expect_recovery();
    const casty::held_lock held = run[3].data.lock("lock").hold(30s).get();
    run.c.run_for(run.up_to(1s));
    inject_absence(run, 3, {});
    const bool is_orderly = run.c.below(3) == 0;
    for (const unsigned member : run.members()) {
      is_orderly ? run.c[member].stop() : run.c[member].kill();
    }
    for (unsigned member = 0; member < 3; ++member) {
      run.c[member].start();
    }
    take_lock_from(run, 0, held);
  });
}

simulation::report run_late_renewal(std::uint64_t seed) {
  return run_program(run_settings(seed, 3, 1), [](client_run& run) {
    simulation::cluster& c = run.c;
    run.expect_recovery();
    const unsigned leader = run.seen.leader;
    for (const unsigned follower : {(leader + 1) % 3, (leader + 2) % 3}) {
      c.inject({.kind = fault_kind::delay, .nodes = {leader, follower}, .amount = 200'000'000});
    }
    c.inject({.kind = fault_kind::hold, .lasts = run.up_to(1500ms) + 3300ms, .nodes = {3, leader}});
    c.always("a client is not removed during its lease", [run] { return run.are_leases_kept(); });
    c.run_for(6s);
    run.expect_recovery();
  });
}

simulation::report run_random_updates(std::uint64_t seed) {
  namespace cluster = casty::cluster;
  constexpr cluster::member_id client = 1'000'000;
  casty::testkit::seeded_random random(seed);
  copied_state real(3);
  real.is_durable = seed % 2 == 0;
  cluster::cluster_state known(cluster::first_state{});
  cluster::client_poll poll{.new_types = {"accounts"}};
  for (unsigned round = 0; round < 200; ++round) {
    for (std::uint64_t left = random.next() % 8; left != 0; --left) {
      apply_random_command(real, random);
    }
    const cluster::client_reply sent{
        .content = update_for(real.state(), cluster::decode_poll(encode(poll)), client)};
    const auto update =
        std::get<cluster::client_update>(cluster::decode_client_reply(encode(sent)).content);
    known = updated(known.get(), update);
    if (random.next() % 4 != 0) {  // otherwise the next poll has left before this reply arrives
      poll = {.cursor = update.cursor, .known_types = {"accounts"}};
    }
    cluster::shard_table wanted{{"accounts", real.state().get().shards.at("accounts")}};
    wanted["accounts"].users = {client};
    if (known.get().shards != wanted || known.get().copies != real.state().get().copies ||
        known.members() != real.state().members()) {
      throw casty::testkit::unexpected("a client has other rows than the leader", seed, {});
    }
  }
  return {};
}

}  // namespace support::clients
