#include "cluster/admin/admin.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/admin_request.hpp"
#include "support/simulated_members.hpp"

namespace {

using casty::cluster_member;
using casty::duration;
using support::admin_request;
using support::is_whole;
namespace simulation = casty::simulation;

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

void wait_until_whole(simulation::cluster& c, const std::vector<unsigned>& nodes) {
  c.eventually("one cluster", [&] { return is_whole(c, nodes); }, duration::seconds(40));
}

template <class Scenario>
void under_seeds(unsigned nodes, const Scenario& scenario) {
  (void)simulation::explore(
      20, support::three_founders(1, nodes), [](simulation::node&) {}, scenario);
}

TEST_CASE("cluster/admin: a cluster forms without founders that an operator excludes") {
  under_seeds(3, [](simulation::cluster& c) {
    const auto missing = static_cast<unsigned>(c.below(3));
    const unsigned founder = (missing + 1) % 3;
    const unsigned other = (missing + 2) % 3;
    c[missing].cut_power();
    c.run_for(duration::seconds(5));
    CHECK(contains(admin_request(c, founder, "form " + c[other].address()),
                   "is not a missing founder"));
    CHECK(contains(admin_request(c, founder, "status"), "missing_founders"));
    CHECK(contains(admin_request(c, founder, "status"), "form --without " + c[missing].address()));

    CHECK_FALSE(contains(admin_request(c, founder, "form " + c[missing].address()), "error"));
    wait_until_whole(c, {founder, other});
    CHECK(contains(admin_request(c, founder, "form " + c[missing].address()), "no cluster yet"));

    c[missing].start();
    wait_until_whole(c, {0, 1, 2});
  });
}

TEST_CASE("cluster/admin: a founder that was excluded by mistake joins") {
  under_seeds(3, [](simulation::cluster& c) {
    const auto alone = static_cast<unsigned>(c.below(3));
    const unsigned founder = (alone + 1) % 3;
    c.partition({alone});
    c.run_for(duration::seconds(5));
    CHECK_FALSE(contains(admin_request(c, founder, "form " + c[alone].address()), "error"));
    wait_until_whole(c, {founder, (alone + 2) % 3});

    c.heal();
    wait_until_whole(c, {0, 1, 2});
  });
}

TEST_CASE("cluster/admin: a survivor takes over when the majority is lost") {
  under_seeds(4, [](simulation::cluster& c) {
    wait_until_whole(c, {0, 1, 2, 3});
    c.run_for(duration::seconds(2));
    CHECK(contains(admin_request(c, 2, "take-over"), "error"));

    c[0].cut_power();
    c[1].cut_power();
    c.run_for(duration::seconds(10));
    CHECK(c[2].system().members().size() == 4);
    CHECK(contains(admin_request(c, 2, "status"), "lost_majority"));

    const unsigned survivor = 2 + static_cast<unsigned>(c.below(2));  // only node 2 has a vote
    CHECK_FALSE(contains(admin_request(c, survivor, "take-over"), "error"));
    wait_until_whole(c, {2, 3});

    c[0].start();
    c[1].start();
    wait_until_whole(c, {0, 1, 2, 3});
  });
}

TEST_CASE("cluster/admin: new nodes name a survivor that waits for its lost majority") {
  under_seeds(4, [](simulation::cluster& c) {
    c[3].kill();
    wait_until_whole(c, {0, 1, 2});
    c.run_for(duration::seconds(2));
    c[0].cut_power();
    c[1].cut_power();

    c[3].start();
    c.run_for(duration::seconds(8));

    const std::string status = admin_request(c, 3, "status");
    CHECK(contains(status, "use casty cluster take-over on " + c[2].address()));
    CHECK_FALSE(contains(status, "missing_founders"));
    CHECK_FALSE(contains(admin_request(c, 2, "take-over"), "error"));
    wait_until_whole(c, {2, 3});
  });
}

TEST_CASE("cluster/admin: a take-over never strands a node that has left before the last voter") {
  simulation::options options = support::three_founders(1);
  options.node.data_dir = "data";
  const simulation::report runs = simulation::explore(
      20, options, [](simulation::node&) {},
      [](simulation::cluster& c) {
        wait_until_whole(c, {0, 1, 2});
        c.run_for(duration::seconds(2));
        for (const unsigned each : {0U, 1U, 2U}) {
          c[each].stop();
        }
        c[0].start();
        c[1].start();
        c.run_for(duration::seconds(10));

        const std::string reply = admin_request(c, static_cast<unsigned>(c.below(2)), "take-over");

        c.run_for(duration::seconds(5));
        c[2].start();
        wait_until_whole(c, {0, 1, 2});
        if (contains(reply, "this node has left the cluster")) {
          c.reached("a refusal");
        }
      });

  CHECK(runs.reached.contains("a refusal"));
}

TEST_CASE("cluster/admin: voters that have lost their logs do not count") {
  under_seeds(5, [](simulation::cluster& c) {
    wait_until_whole(c, {0, 1, 2, 3, 4});
    c.run_for(duration::seconds(10));  // all of them vote
    for (const unsigned each : {0U, 1U, 2U}) {
      c[each].cut_power();
    }
    c.run_for(duration::seconds(1));
    c[0].start();
    c[1].start();
    c.run_for(duration::seconds(10));
    CHECK(contains(admin_request(c, 3, "status"), "lost_majority"));

    CHECK_FALSE(contains(admin_request(c, 3, "take-over"), "error"));
    wait_until_whole(c, {0, 1, 3, 4});
  });
}

TEST_CASE("cluster/admin: the rest of a cluster joins the one that was taken over") {
  under_seeds(3, [](simulation::cluster& c) {
    wait_until_whole(c, {0, 1, 2});
    const auto alone = static_cast<unsigned>(c.below(3));
    c.partition({alone});
    c.run_for(duration::seconds(10));
    CHECK_FALSE(contains(admin_request(c, alone, "take-over"), "error"));
    wait_until_whole(c, {alone});

    c.heal();
    wait_until_whole(c, {0, 1, 2});
    CHECK(contains(admin_request(c, (alone + 1) % 3, "status"), "\"waiting\":[]"));
  });
}

TEST_CASE("cluster/admin: a member removes another one, which does not return") {
  under_seeds(3, [](simulation::cluster& c) {
    wait_until_whole(c, {0, 1, 2});
    c.run_for(duration::seconds(2));
    const auto removed = static_cast<unsigned>(c.below(3));
    const unsigned member = (removed + 1) % 3;
    const unsigned other = (removed + 2) % 3;
    for (const cluster_member& each : c[member].system().members()) {
      if (each.address == c[removed].address()) {
        CHECK_FALSE(
            contains(admin_request(c, member, "remove " + std::to_string(each.id)), "error"));
      }
    }
    wait_until_whole(c, {member, other});
    c.run_for(duration::seconds(20));
    CHECK(is_whole(c, {member, other}));
    CHECK(contains(admin_request(c, removed, "status"), "\"left\""));
  });
}

TEST_CASE("cluster/admin: refuses requests that it does not understand") {
  under_seeds(1, [](simulation::cluster& c) {
    for (const char* const wrong : {"", "stop", "status now", "remove", "remove x", "form"}) {
      CAPTURE(wrong);
      CHECK(contains(admin_request(c, 0, wrong), "\"error\""));
    }
  });
}

// In a large cluster, few voters contact a member during the first seconds without a leader.
TEST_CASE("cluster/admin: a member of a large cluster waits longer before it can take over") {
  (void)simulation::explore(
      1, support::three_founders(1, 22), [](simulation::node&) {},
      [](simulation::cluster& c) {
        c.eventually("one cluster", [&] { return is_whole(c); }, duration::seconds(40));
        c.partition({21});
        c.run_for(duration::seconds(6));
        CHECK(contains(admin_request(c, 21, "take-over"), "error"));
        c.run_for(duration::seconds(10));
        CHECK(contains(admin_request(c, 21, "status"), "lost_majority"));
      });
}

bool reports_ready(simulation::cluster& c, unsigned node) {
  return contains(admin_request(c, node, "status"), R"("is_ready":true)");
}

// Like a StatefulSet: each node starts when the former one is ready.
void start_in_order(simulation::cluster& c) {
  for (unsigned each = 1; each < c.size(); ++each) {
    c[each].kill();
  }
  for (unsigned each = 0; each < c.size(); ++each) {
    if (each != 0) {
      c[each].start();
    }
    for (const duration deadline = c.now() + duration::seconds(10); !reports_ready(c, each);) {
      c.check("the node becomes ready", c.now() < deadline);
      c.check("the former one stays ready", each == 0 || reports_ready(c, each - 1));
      c.run_for(duration::milliseconds(5));
    }
  }
}

TEST_CASE("cluster/admin: ready nodes have enough voters to survive the loss of the first one") {
  for (const unsigned nodes : {3U, 4U, 6U}) {
    simulation::options options = support::three_founders(1, nodes);
    options.node.seed_nodes.resize(1);
    (void)simulation::explore(
        3, options, [](simulation::node&) {},
        [](simulation::cluster& c) {
          start_in_order(c);
          CHECK(support::has_all_voters(admin_request(c, 0, "status"), c.size()));

          c[0].cut_power();

          wait_until_whole(c, support::nodes_up(c));
        });
  }
}

TEST_CASE("cluster/admin: with an outside log, nodes become ready without voters") {
  const simulation::options options{
      .nodes = 3, .node = {.agreed_log = {.engine = casty::agreed_log_engine::etcd}}};
  (void)simulation::run(options, [](simulation::node&) {}, start_in_order);
}

}  // namespace
