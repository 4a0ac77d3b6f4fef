// The log of members that restart with a `data_dir`.
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/admin_request.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"

namespace node_membership_restarts_test {

namespace simulation = casty::simulation;
using casty::duration;

TEST_CASE("cluster/node_membership: a node logs the voters that it waits for, and nothing else") {
  support::recorded_log log;
  simulation::options options = log.with(support::three_founders(1));
  options.node.data_dir = "state";

  (void)simulation::run(
      options, [](simulation::node& /*node*/) {},
      [](simulation::cluster& c) {
        c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(5));
        for (unsigned each = 0; each < 3; ++each) {
          c[each].stop();
          c.run_for(duration::seconds(3));
        }
        c[0].start();
        c.run_for(duration::seconds(15));
        c.heal();
        c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(20));
      });

  CHECK(log.count("waits for the majority") == 1);
  CHECK(log.count("refused") == 0);
}

void await_cluster(simulation::cluster& c) {
  c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(20));
  c.run_for(duration::seconds(2));
}

simulation::options stored_options(std::uint64_t seed) {
  simulation::options options = support::three_founders(seed);
  options.length = {};
  options.node.data_dir = "state";
  return options;
}

struct Nudge {};
casty::behavior<Nudge> idle_entity(const std::string& /*id*/) {
  return casty::behaviors::receive<Nudge>([](const Nudge&) { return casty::behaviors::same; });
}
void host_shards(simulation::node& node) {
  (void)node.system().spawn(casty::behaviors::sharded(idle_entity, {.num_shards = 6}), "idle");
}

TEST_CASE("cluster/node_membership: any two nodes continue after all three have left at once") {
  for (unsigned seed = 1; seed <= 9; ++seed) {
    (void)simulation::run(stored_options(seed), host_shards, [&](simulation::cluster& c) {
      await_cluster(c);
      for (unsigned each = 0; each < 3; ++each) {
        (void)support::admin_request(c, (each + (seed / 3)) % 3, "leave");
        c.run_for(duration::milliseconds(static_cast<int>(c.below(300))));
      }
      c.run_for(duration::seconds(2));
      for (unsigned each = 0; each < 3; ++each) {
        CHECK(c[each].system().members().empty());
        c[each].stop();
      }

      c[seed % 3].start();
      c[(seed + 1) % 3].start();

      await_cluster(c);
      c[(seed + 2) % 3].start();
      await_cluster(c);
    });
  }
}

TEST_CASE("cluster/node_membership: one node continues after the other two have left at once") {
  for (unsigned seed = 1; seed <= 3; ++seed) {
    (void)simulation::run(stored_options(seed), host_shards, [&](simulation::cluster& c) {
      await_cluster(c);

      (void)support::admin_request(c, seed % 3, "leave");
      c[(seed + 1) % 3].stop();
      c[seed % 3].stop();

      await_cluster(c);
    });
  }
}

TEST_CASE("cluster/node_membership: two nodes keep their logs while their disks are full") {
  for (unsigned seed = 1; seed <= 3; ++seed) {
    support::recorded_log log;
    (void)simulation::run(log.with(stored_options(seed)), host_shards, [&](simulation::cluster& c) {
      await_cluster(c);
      const unsigned first = (seed + 1) % 3;
      const unsigned second = (seed + 2) % 3;
      const auto is_reported = [&] {
        std::string text = support::admin_request(c, first, "status");
        text += support::admin_request(c, second, "status");
        return text.find("disk_full") != std::string::npos;
      };
      c[first].set_disk(simulation::disk_state::full);
      c[second].set_disk(simulation::disk_state::full);
      c[seed % 3].kill();
      c.run_for(duration::seconds(20));
      CHECK(is_reported());
      CHECK(c[first].system().members().size() == 3);

      c[first].set_disk(simulation::disk_state::good);
      c[second].set_disk(simulation::disk_state::good);

      await_cluster(c);
      CHECK(!is_reported());
    });
    CHECK(log.count("the disk is full") != 0);
    CHECK(log.count("this node was removed") == 0);
  }
}

// The node returns with a new log, whose admission is in no snapshot.
void remove_and_readmit(simulation::cluster& c, unsigned node) {
  c.partition({node});
  c.run_for(duration::seconds(10));
  c.heal();
  await_cluster(c);
  c.run_for(duration::seconds(3));  // until it votes
}

TEST_CASE("cluster/node_membership: a restarted node notices that later voters lost their logs") {
  for (unsigned seed = 1; seed <= 3; ++seed) {
    (void)simulation::run(stored_options(seed), host_shards, [](simulation::cluster& c) {
      await_cluster(c);
      remove_and_readmit(c, 2);

      for (unsigned each = 0; each < 3; ++each) {
        c[each].kill();
      }
      for (const unsigned each : {0U, 2U}) {
        c[each].wipe_disk();
        c[each].start();
      }
      c.run_for(duration::seconds(10));
      c.heal();

      await_cluster(c);
    });
  }
}

TEST_CASE("cluster/node_membership: a restarted node keeps its log while a later member is away") {
  simulation::options options = stored_options(1);
  options.nodes = 4;
  (void)simulation::run(options, host_shards, [](simulation::cluster& c) {
    await_cluster(c);
    c.partition({3});
    for (unsigned each = 0; each < 3; ++each) {
      c[each].kill();
    }
    c[1].wipe_disk();
    c[2].wipe_disk();

    for (unsigned each = 0; each < 3; ++each) {
      c[each].start();
    }
    c.run_for(duration::seconds(150));

    CHECK(c[0].system().members().empty());
    c.heal();
    await_cluster(c);
  });
}

TEST_CASE("cluster/node_membership: a command that cannot be split fails, and is logged") {
  support::recorded_log log;

  (void)simulation::run(log.with(stored_options(1)), host_shards, [](simulation::cluster& c) {
    await_cluster(c);
    casty::sharding_options options{.num_shards = 4096};
    for (unsigned each = 0; each < 4096; ++each) {
      options.pinned_to.push_back("a-long-name-of-a-host:" + std::to_string(each + 1));
    }
    (void)c[1].system().spawn(casty::behaviors::sharded(idle_entity, options), "pinned");
    c.run_for(duration::seconds(15));
  });

  CHECK(log.count("too large") == 1);
}

TEST_CASE("cluster/node_membership: three members warn of a single seed without data_dir") {
  const auto warnings = [](unsigned nodes, const std::string& data_dir) {
    support::recorded_log log;
    const casty::cluster_options node{.seed_nodes = {simulation::address_of(0)},
                                      .data_dir = data_dir};
    (void)simulation::run(log.with({.nodes = nodes, .length = {}, .node = node}), host_shards,
                          await_cluster);
    return log.count("single seed");
  };

  CHECK(warnings(3, "") == 3);
  CHECK(warnings(2, "") == 0);
  CHECK(warnings(3, "state") == 0);
}

}  // namespace node_membership_restarts_test
