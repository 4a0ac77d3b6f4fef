// Clusters over the simulated store, with event-sourced entities and a singleton.
#include "cluster/driver/store_engine.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "casty/simulation.hpp"
#include "support/admin_request.hpp"
#include "support/real_stack_checks.hpp"
#include "support/seed_range.hpp"
#include "support/simulated_members.hpp"

namespace store_engine_test {

using namespace support::real_stack;
using simulation::database_state;
using node_list = std::vector<unsigned>;

struct Run {
  [[nodiscard]] node_list running() const {
    node_list nodes;
    for (unsigned each = 0; each < c.size(); ++each) {
      if (c[each].is_up()) {
        nodes.push_back(each);
      }
    }
    return nodes;
  }
  void expect_service(const node_list& nodes, duration timeout = duration::seconds(10)) const {
    probes asks(c, seen);
    for (const unsigned each : nodes) {
      asks.add_lists(each);
      asks.add_clock(each);
    }
    asks.expect_replies(c.now() + timeout);
  }
  void settle() const {
    expect_service(running());
    c.check(
        "one cluster",
        poll_until(c, [this] { return support::is_whole(c); }, c.now() + duration::seconds(20)));
    c.run_for(duration::seconds(1) + up_to(1000));
  }
  [[nodiscard]] duration up_to(std::uint64_t milliseconds) const {
    return duration::milliseconds(static_cast<std::int64_t>(c.below(milliseconds)));
  }
  [[nodiscard]] bool status_has(unsigned node, const std::string& text) const {
    return support::admin_request(c, node, "status").find(text) != std::string::npos;
  }
  [[nodiscard]] unsigned leader() const {
    unsigned found = 0;
    while (!status_has(0, R"("leader":")" + c[found].address())) {
      ++found;
    }
    return found;
  }
  [[nodiscard]] std::string cluster_id_field() const {
    const std::string status = support::admin_request(c, 0, "status");
    const std::size_t begin = status.find(R"("cluster_id":)");
    return status.substr(begin, status.find(',', begin) - begin);
  }
  [[nodiscard]] node_list without(unsigned node) const {
    node_list others = running();
    std::erase(others, node);
    return others;
  }

  simulation::cluster& c;
  history& seen;
};

struct Scenario {
  const char* name;
  void (*steps)(const Run& run);
  unsigned nodes = 3;
  const char* keys = "";
};

void run_scenario(const Scenario& scenario, std::uint64_t seed) {
  const std::string config = "[cluster.log]\nengine = 'etcd'\n" + std::string(scenario.keys);
  (void)simulation::run<history>(
      {.seed = seed,
       .nodes = scenario.nodes,
       .length = {},
       .node = casty::cluster_options_of(casty::parse_config(config))},
      [](simulation::node& node, history& seen) {
        start_program(node, seen, {.passivate_after = {}, .snapshots = {}, .names_journal = true});
      },
      [&](simulation::cluster& c, history& seen) {
        c.always("no singleton acts after its successor has started",
                 [&seen] { return !seen.had_two_clocks; });
        const Run run{c, seen};
        scenario.steps(run);
        if (!c[0].is_up()) {
          c[0].start();
        }
        run.settle();
        seen.has_load = false;
        expect_acknowledged_events(c, seen);
      });
}

// Each step has new addresses.
void scale(const Run& run) {
  simulation::cluster& c = run.c;
  const std::uint64_t way = c.below(3);
  const auto change = [&](const node_list& ended, const node_list& started) {
    for (const unsigned each : ended) {
      way == 0 ? c[each].kill() : way == 1 ? c[each].cut_power() : c[each].stop();
    }
    for (const unsigned each : started) {
      c[each].start();
    }
    run.settle();
  };
  for (const unsigned each : run.running()) {
    c[each].kill();
  }
  change({}, {0});
  change({}, {1, 2, 3, 4});
  change(run.without(1 + static_cast<unsigned>(c.below(4))), {});
  change(run.running(), {5, 6, 7});
}

void outage(const Run& run) {
  run.settle();
  run.c.run_for(duration::seconds(3));  // a shard in a hand-off would wait for the store
  const auto members = run.c[0].system().members();
  run.c.set_log_store(database_state::down);
  run.c.run_for(duration::seconds(2));
  run.expect_service(run.running(), duration::seconds(1));
  run.c.check("the status has the reason", run.status_has(1, "the simulated store is down"));
  run.c.run_for(run.up_to(20'000));
  run.c.set_log_store(run.c.below(2) == 0 ? database_state::good : database_state::slow);

  run.expect_service(run.running(), duration::seconds(6));
  run.c.run_for(duration::seconds(8));
  run.c.check("nobody is removed", run.c[0].system().members() == members);
  run.c.check("the status has no old reason", !run.status_has(1, "the simulated store is down"));
}

void long_lease(const Run& run) {
  run.settle();
  run.c.set_log_store(database_state::down);
  run.c.run_for(duration::seconds(15));
  run.c.set_log_store(database_state::good);
  run.c.run_for(duration::seconds(8));
  run.c.check("no lease lapses", !run.seen.has_lapsed);
}

// With its defaults, etcd has a new leader after 1 to 2 s. This is the slowest case.
void store_election(const Run& run) {
  run.settle();
  run.c.set_log_store(database_state::down);
  run.c.run_for(duration::seconds(2));
  run.c.set_log_store(database_state::good);
  run.c.run_for(duration::seconds(8));
  run.c.check("no lease lapses", !run.seen.has_lapsed);
}

// The backup is from before the first node, or lacks a failover.
void restore(const Run& run) {
  simulation::cluster& c = run.c;
  run.settle();
  const simulation::log_store_image backup =
      c.below(4) == 0 ? simulation::log_store_image() : c.save_log_store();
  const auto crashed = static_cast<unsigned>(c.below(3));
  c[crashed].kill();
  run.settle();
  c[crashed].start();
  for (std::uint64_t left = 1 + c.below(2); left != 0; --left) {
    run.settle();
    const std::string old_id = run.cluster_id_field();
    c.restore_log_store(backup);
    // The old cluster serves until then. A request that the restart has lost must time out first.
    const auto has_ended = [&] {
      return std::ranges::none_of(run.running(),
                                  [&](unsigned each) { return run.status_has(each, old_id); });
    };
    c.check("all nodes notice the restore",
            poll_until(c, has_ended, c.now() + duration::seconds(4)));
  }
}

void isolated_leader(const Run& run) {
  run.settle();
  const unsigned leader = run.leader();
  run.c.partition({leader});
  run.c.eventually(
      "the larger side continues", [&] { return support::is_whole(run.c, run.without(leader)); },
      duration::seconds(12));
  run.expect_service(run.without(leader), duration::seconds(3));
  run.c.heal();
}

void no_links(const Run& run) {
  run.settle();
  for (unsigned each = 0; each < run.c.size(); ++each) {
    run.c.partition({each});
  }
  unsigned last = 0;
  const auto is_alone = [&] {
    last = (last + 1) % run.c.size();
    return run.c[last].system().members().size() == 1;
  };
  run.c.check("one node continues",
              poll_until(run.c, is_alone, run.c.now() + duration::seconds(30)));
  run.expect_service({last});
  run.c.heal();
}

void member_without_store(const Run& run) {
  run.settle();
  const auto cut = static_cast<unsigned>(run.c.below(3));
  run.c.set_log_store(cut, database_state::down);
  run.c.check("the others continue",
              poll_until(
                  run.c, [&] { return support::is_whole(run.c, run.without(cut)); },
                  run.c.now() + duration::seconds(25)));
  run.expect_service(run.without(cut));
  run.c.heal();
}

TEST_CASE("cluster/store_engine: a cluster outlasts faults of its nodes and its store") {
  const std::array scenarios{
      Scenario{"0, 1, 5, 1, 0 and 3 nodes", scale, 8},
      Scenario{"an outage removes nobody", outage},
      Scenario{"member_lease_seconds bridges an outage", long_lease, 2,
               "member_lease_seconds = 20"},
      Scenario{"6 s outlast an election of etcd", store_election, 3, "member_lease_seconds = 6"},
      Scenario{"the store goes back to a backup", restore},
      Scenario{"the leader reaches only the store", isolated_leader},
      Scenario{"all nodes reach only the store", no_links},
      Scenario{"a member does not reach the store", member_without_store}};

  support::run_scenarios(scenarios, run_scenario);
}

TEST_CASE("cluster/store_engine: form and take-over reply that they are not needed") {
  const auto steps = [](const Run& run) {
    run.settle();
    for (const char* const command : {"take-over", "form node1:1"}) {
      CHECK(support::admin_request(run.c, 0, command).find("is not needed") != std::string::npos);
    }
  };

  run_scenario({"", steps, 1}, 1);
}

}  // namespace store_engine_test
