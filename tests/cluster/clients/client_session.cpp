// The beginning and the end of sessions. Nodes 0 to 2 are members, and the others are clients.
#include <cstddef>
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "ddata/shard/shard_log.hpp"
#include "support/admin_request.hpp"
#include "support/clients_program.hpp"
#include "support/seed_range.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::clients;
using simulation::fault_kind;

void tell_all_recorders(const client_run& run, unsigned client) {
  for (std::uint64_t count = 0; count < 120; ++count) {
    const std::uint64_t stream = count % 12;
    run[client].recorders[std::to_string(stream)].tell(Note{stream, ++run.seen.sent_notes[stream]});
  }
}

duration time_to_stop(const client_run& run, unsigned node) {
  const duration start = run.c.now();
  run.c[node].stop();
  return run.c.now() - start;
}

// Replays the only data shard from the database.
std::size_t stored_sessions(const client_run& run) {
  struct Load {
    casty::reply_to<casty::event_page> reply_to;
  };
  const auto loader = run.c[0].system().spawn(
      casty::behaviors::receive<Load>([journal = run.c[0].shared_journal("data")](const Load& m) {
        journal->load(casty::ddata::entity_of_shard("casty.data/casty/data", 0), 0, 10'000,
                      m.reply_to);
        return casty::behaviors::stopped;
      }));
  const casty::event_page page = run.c[0].system().ask<Load>(loader).get();
  casty::ddata::shard_state state;
  casty::ddata::shard_log log(state);
  std::uint64_t sequence = page.first;
  for (const casty::stored_value& each : page.events) {
    (void)log.replay(each, sequence++);
  }
  CHECK(sequence == page.last + 1);
  return state.sessions().size();
}

TEST_CASE("cluster/clients/client_session: tells just before the termination arrive") {
  with_clients([](client_run& run) {
    SUBCASE("without faults") {}
    SUBCASE("over a link that stalls") {
      run.c.inject(
          {.kind = fault_kind::hold, .lasts = 3s, .nodes = {3, (run.seen.leader + 1) % 3}});
    }
    tell_all_recorders(run, 3);
    (void)run[3].data.counter("hits").increment();

    run.c[3].stop();
    run.c.run_for(100ms);

    CHECK(run.have_all_notes_arrived());
    CHECK(run[4].data.counter("hits").get().get() == 1);
    CHECK(run.sessions(run.seen.leader)->members.size() == 4);
  });
}

run_settings counting_lost_tells(unsigned& warnings) {
  run_settings chosen;
  chosen.options.client.log = casty::log_level::warning;
  chosen.options.client.log_to = [&warnings](const casty::log_line& entry) {
    warnings += entry.text.starts_with("the system has terminated, and its last") ? 1U : 0U;
  };
  return chosen;
}

TEST_CASE(
    "cluster/clients/client_session: the last tells wait for a failover, or cause a warning") {
  for (unsigned variant = 0; variant < 6; ++variant) {
    const bool has_sent_before = variant >= 3;
    unsigned warnings = 0;
    const auto scenario = [&](client_run& run) {
      if (has_sent_before) {
        (void)run.locate(3, run.recorder_on(variant % 3));
      }
      run.c[variant % 3].cut_power();
      tell_all_recorders(run, 3);

      run.c[3].stop();

      CHECK(run.have_all_notes_arrived() == !has_sent_before);
      CHECK(warnings == (has_sent_before ? 1 : 0));
    };
    with_clients(scenario, counting_lost_tells(warnings));
  }
}

TEST_CASE("cluster/clients/client_session: last tells that a link has dropped cause a warning") {
  unsigned warnings = 0;
  const auto scenario = [&](client_run& run) {
    const unsigned follower = (run.seen.leader + 1) % 3;
    (void)run.locate(3, run.recorder_on(follower));
    run.c.inject({.kind = fault_kind::one_way_cut, .lasts = 16s, .nodes = {3, follower}});
    run.c.reset(3, follower);
    run.c.run_for(5s);
    tell_all_recorders(run, 3);

    CHECK(time_to_stop(run, 3) < 15s);  // a repeated flush has succeeded

    CHECK_FALSE(run.have_all_notes_arrived());
    CHECK(warnings == 1);
  };
  with_clients(scenario, counting_lost_tells(warnings));
}

TEST_CASE("cluster/clients/client_session: the last tells arrive during a hand-off") {
  const auto scenario = [](client_run& run) {
    const auto clerk = run.c[3].client().singleton<Recorder>("clerk").get();
    const auto leaving = static_cast<unsigned>(run.c.below(3));
    if (run.c.below(2) == 0) {
      tell_all_recorders(run, 3);
    }
    (void)support::admin_request(run.c, leaving, "leave");
    run.c.run_for(run.up_to(run.c.below(2) == 0 ? 20ms : 300ms));

    tell_all_recorders(run, 3);
    for (unsigned count = 0; count < 100; ++count) {
      clerk.tell(Note{99, ++run.seen.sent_notes[99]});
    }
    run.c[3].stop();

    run.expect("all tells arrive in order", [&] { return run.have_all_notes_arrived(); }, 1s);
  };
  const support::seed_range seeds = support::chosen_seeds();
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    CHECK_NOTHROW(with_clients(scenario, run_settings(seed, 3, 1)));
  }
}

TEST_CASE("cluster/clients/client_session: the termination ends in time without a cluster") {
  with_clients([](client_run& run) {
    CHECK(run.locate(4, "0").has_value());
    CHECK(run[4].data.topic<Note>("notes").subscribe(run.seen.subscribers.at(4)).get());
    for (const unsigned member : run.members()) {
      run.c[member].cut_power();
    }
    tell_all_recorders(run, 3);
    auto open = run.c[3].client().ask<Book>(run[3].wallets["a"].exactly_once(1h), 1U, 1);
    auto waiting = run[3].data.lock("lock").hold();

    CHECK(time_to_stop(run, 3) < duration(13s));
    CHECK(!open.wait().has_value());
    CHECK(!waiting.wait().has_value());
    CHECK(time_to_stop(run, 4) < duration(2100ms));  // it has only asked
    run.c[4].start();
    CHECK(time_to_stop(run, 4) < duration(5100ms));  // a handler awaits a type
  });
}

TEST_CASE("cluster/clients/client_session: a bad client delays others for one lease at most") {
  for (unsigned leaving = 0; leaving < 3; ++leaving) {
    for (const fault_kind kind :
         {fault_kind::power_cut, fault_kind::pause, fault_kind::slow_link}) {
      with_clients([&](client_run& run) {
        run.expect_service();
        if (kind == fault_kind::slow_link) {
          run.c[3].set_bandwidth(100);  // its polls still arrive
        } else {
          run.c.inject({.kind = kind, .nodes = {3}});
        }
        CAPTURE(leaving);
        CAPTURE(kind);
        run.seen.has_load = false;

        // The lease, two renewals of members, and the last second of each termination.
        CHECK(time_to_stop(run, leaving).count() < duration(6s).count());

        const duration start = run.c.now();
        CHECK(run.locate(4, "0").has_value());
        CHECK(run[4].data.counter("hits").increment().get() == 1);
        CHECK(run.c.now() - start < duration(500ms));
      });
    }
  }
}

TEST_CASE("cluster/clients/client_session: a client that gets late replies loses its locks") {
  with_clients([](client_run& run) {
    const casty::held_lock held = run[3].data.lock("lock").hold().get();

    for (const duration delay : {1s, 2s, 3s, 4s, 5s, 6s}) {  // slowly, so the connections last
      for (const unsigned member : run.members()) {
        run.c.inject({.kind = fault_kind::delay, .nodes = {member, 3}, .amount = delay.count()});
      }
      run.c.run_for(2s);
    }

    CHECK(run[4].data.lock("lock").hold(12s).wait().has_value());
    CHECK(!held.is_held());
  });
}

TEST_CASE("cluster/clients/client_session: a paused leader removes no healthy client") {
  for (const unsigned members : {1U, 3U}) {
    run_settings chosen(1, members);
    chosen.options.node.seed_nodes.resize(members);
    chosen.options.client.seed_nodes.clear();
    const auto scenario = [](client_run& run) {
      for (const duration lasts : {1s, 4s, 8s, 30s}) {
        run.c.inject({.kind = fault_kind::pause, .lasts = lasts, .nodes = {run.seen.leader}});
        run.c.run_for(lasts + 6s);
        run.expect_recovery();

        CHECK(run.seen.ended_sessions == 0);
      }
    };
    with_clients(scenario, chosen);
  }
}

TEST_CASE("cluster/clients/client_session: clients do not count for the majority") {
  with_clients([](client_run& run) {
    const unsigned leader = run.seen.leader;

    run.c.partition({leader, 3, 4});
    run.c.run_for(15s);

    CHECK(run.seen.leader != leader);
    CHECK(!run.c[3].client().is_connected());
    CHECK(!run.locate(3, "a").has_value());
  });
}

TEST_CASE("cluster/clients/client_session: old refs work in the new session after a pause") {
  with_clients([](client_run& run) {
    casty::cluster_client& client = run.c[3].client();
    const auto clerk = client.singleton<Recorder>("clerk").get();
    run.expect_service();
    const casty::held_lock held = run[3].data.lock("own").hold().get();
    auto open = client.ask<Await>(run[3].recorders["a"]).within(1h);
    run.c.run_for(100ms);

    run.c[3].pause();
    SUBCASE("of 6 s") { run.c.run_for(6s); }
    SUBCASE("of 60 s") { run.c.run_for(60s); }
    run.c[3].resume();
    run.expect_recovery();

    CHECK(run.seen.ended_sessions == 1);
    CHECK(!held.is_held());
    REQUIRE(open.is_ready_within(1s));
    CHECK(open.wait().error() == casty::errc::unavailable);
    CHECK(client.ask<Locate>(clerk).wait().has_value());
    run.expect_service();
    run.expect_history();
  });
}

TEST_CASE("cluster/clients/client_session: a session outlasts a long cut from a follower") {
  for (const duration lasts : {12s, 22s, 40s}) {
    with_clients([&](client_run& run) {
      run.expect_service();

      run.c.cut(3, (run.seen.leader + 1) % 3);
      run.c.run_for(lasts);
      run.c.heal();

      run.expect_service();
      run.expect_history();
      CHECK(run.seen.ended_sessions == 0);
    });
  }
}

TEST_CASE("cluster/clients/client_session: clients follow a take-over, and a restored store") {
  for (const bool has_store : {false, true}) {
    run_settings chosen;
    chosen.data.store = support::data::data_settings::medium::database;
    chosen.options.twice = true;
    if (has_store) {
      chosen.options.node.agreed_log.engine = casty::agreed_log_engine::etcd;
      chosen.options.node.seed_nodes.clear();
    }
    const auto scenario = [&](client_run& run) {
      const simulation::log_store_image backup = run.c.save_log_store();
      run.c[4].stop();
      run.c[4].start();
      run.expect_service();

      if (has_store) {
        run.c.restore_log_store(backup);
      } else {
        run.c[1].kill();
        run.c[2].kill();
        run.c.run_for(8s);
        (void)support::admin_request(run.c, 0, "take-over");
      }
      run.c.run_for(10s);

      run.expect_recovery();
      run.expect_service();
      run.expect_history();
    };
    with_clients(scenario, chosen);
  }
}

// Such a cluster has no trace of the lock, and may grant it before the holder's lease has ended.
TEST_CASE("cluster/clients/client_session: a cluster that restarts empty grants a greater token") {
  with_clients([](client_run& run) {
    const casty::held_lock held = run[3].data.lock("lock").hold().get();

    for (const unsigned member : run.members()) {
      run.c[member].kill();
    }
    run.c.heal();

    CHECK(run[0].data.lock("lock").hold().get().token() > held.token());
    run.expect("the client loses its lock", [&] { return !held.is_held(); }, 4s);
    run.expect_service();
  });
}

TEST_CASE("cluster/clients/client_session: old refs fail if the members change num_shards") {
  for (const unsigned num_shards : {2U, 20U}) {
    run_settings chosen;
    const auto scenario = [&](client_run& run) {
      for (const unsigned member : run.members()) {
        run.c[member].kill();
      }
      chosen.recorders.num_shards = num_shards;
      chosen.data.options.num_shards = num_shards - 1;
      run.c.heal();
      run.c.run_for(10s);

      const auto located = run.locate(3, "a");
      REQUIRE(!located.has_value());
      CHECK(std::string(located.exception().what()).find("6 shards") != std::string::npos);
      CHECK(!run[3].data.counter("hits").increment().wait().has_value());
      CHECK(run.c[3].client().sharded<Recorder>("recorders").wait().error() ==
            casty::errc::schema_mismatch);
      CHECK(run.c[3].client().distributed().wait().error() == casty::errc::schema_mismatch);
    };
    with_clients(scenario, chosen);
  }
}

TEST_CASE("cluster/clients/client_session: 200 clients leave no sessions behind") {
  run_settings chosen(1, 3, 1);
  chosen.data = {.store = support::data::data_settings::medium::database,
                 .options = {.num_shards = 1}};
  const auto scenario = [](client_run& run) {
    run.c[3].stop();
    for (std::int64_t count = 1; count <= 200; ++count) {
      run.c[3].start();
      CHECK(run.c[3].client().distributed().get().counter("hits").increment().get() == count);
      count % 4 == 0 ? run.c[3].kill() : run.c[3].stop();
    }
    CHECK(stored_sessions(run) != 0);

    run.c.run_for(10s);

    CHECK(run[0].data.counter("hits").get().get() == 200);
    CHECK(stored_sessions(run) == 0);
    CHECK(run.sessions(0)->members.size() == 3);
  };
  with_clients(scenario, chosen);
}

}  // namespace
