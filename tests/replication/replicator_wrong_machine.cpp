// One machine is wrong: it has damaged copies, an older disk, or a wrong clock.
#include <doctest/doctest.h>

#include "runtime/services/system_services.hpp"
#include "support/seed_search.hpp"
#include "support/spawned_lists.hpp"
#include "support/wrong_machine_scenarios.hpp"

namespace {

using namespace support::wrong_machine;

TEST_CASE("replication/replicator: random faults of a wrong machine need no operator") {
  support::explore(run_random_faults);
}

TEST_CASE("replication/replicator: damaged copies on all nodes are repaired from each other") {
  support::explore(run_damage_on_each);
}

TEST_CASE("replication/replicator: a shard without an intact copy waits for recover") {
  support::explore(run_damage_of_all_copies);
}

TEST_CASE("replication/replicator: the restored last node waits for its seeds") {
  support::explore(run_restored_last_node);
}

TEST_CASE("replication/replicator: a split is short and loud, and keeps both histories") {
  support::explore(run_split);
}

TEST_CASE("replication/replicator: lifetimes follow the two right clocks") {
  support::explore(run_wrong_clock);
}

TEST_CASE("replication/replicator: a node with an older count of its starts becomes a member") {
  drawn_machines drawn(1);
  drawn.options.node.data_dir = "data";

  (void)run_drawn(drawn, [](checked_run& run) {
    begin_service(run);
    const simulation::disk_image snapshot = run.c[2].save_disk();
    for (int starts = 0; starts < 3; ++starts) {
      run.c[2].kill();
      run.c.run_for(10s);
      if (starts == 2) {
        run.c[2].restore_disk(snapshot);
      }
      run.c[2].start();
      run.expect_all_copies();
    }
    run.expect_history();
  });
}

TEST_CASE("replication/replicator: take-over ends the wait for seeds, also for later starts") {
  with_spawned_lists(3, {.seed_nodes = support::three_founders(1).node.seed_nodes, .data_dir = "d"},
                     [](spawned_lists& lists) {
                       lists.spawn({0, 1, 2});
                       REQUIRE(lists.append(0, 7) == "");
                       for (unsigned node = 0; node < 3; ++node) {
                         (*lists.c)[node].stop();
                         lists.wait(3);
                       }
                       lists.spawn({2});
                       REQUIRE(lists.shows(2, "Missing: node0:1, node1:1"));
                       CHECK_FALSE(lists.order(2, "form node0:1 node1:1"));

                       CHECK(lists.order(2, "take-over"));

                       CHECK(lists.read(2).value() == numbers{7});
                       lists.kill({2});
                       lists.spawn({2});
                       CHECK(lists.read(2).value() == numbers{7});
                     });
}

TEST_CASE("replication/replicator: the wait for a removed node survives a restart of all") {
  const casty::cluster_options node{.seed_nodes = support::three_founders(1).node.seed_nodes,
                                    .data_dir = "d"};
  with_spawned_lists(4, node, [](spawned_lists& lists) {
    lists.wait(5);
    lists.kill({3});  // before it has said whether it has data
    lists.wait(20);
    lists.kill({0, 1, 2});

    lists.spawn({0, 1, 2});
    for (unsigned each = 0; each < 3; ++each) {
      (*lists.c)[each].system().started();
    }
    lists.wait(20);

    CHECK(lists.shows(0, "node3:1 is not a member, and may have data"));
    CHECK(lists.order(0, "forget node3:1"));
    CHECK(lists.append(0, 7) == "");
  });
}

TEST_CASE("replication/replicator: the cluster follows when all clocks are set") {
  support::with_data([](support::data_cluster& nodes) {
    const auto lead_of = [&](unsigned node) {
      const casty::detail::system_services& system =
          *casty::detail::services_of(nodes.c[node].system());
      return system.shared_wall_time() - system.platform.clock->wall_time();
    };
    nodes.c[0].set_wall_clock_error(1h);
    CHECK(lead_of(0) < -59min);

    nodes.c[1].set_wall_clock_error(1h);
    nodes.c.run_for(7s);

    CHECK(lead_of(0) == duration());
    CHECK(lead_of(2) > 59min);
  });
}

}  // namespace
