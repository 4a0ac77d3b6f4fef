// When a shard without an in-sync set begins, and what happens if it has begun by mistake.
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "simulation/run_state.hpp"
#include "support/spawned_lists.hpp"

namespace {

using namespace support::replicated;
using simulation::address_of;

casty::cluster_options founders() { return support::three_founders(1).node; }

// Only node 0 has data. In the next cluster, it is silent while the others spawn the type.
void restart_with_late_file(spawned_lists& lists) {
  (*lists.c)[1].system().started();
  (*lists.c)[2].system().started();
  lists.seen.program.replication.serves_alone = true;
  lists.spawn({0});
  REQUIRE(lists.append(0, 1).empty());
  lists.kill({0, 1, 2});
  lists.seen.program.replication.serves_alone = false;
  (*lists.c)[0].start();
  lists.spawn({1, 2});
}

TEST_CASE("replication/promotion: silence never counts as an answer") {
  with_spawned_lists(3, founders(), [](spawned_lists& lists) {
    restart_with_late_file(lists);
    lists.wait(120);
    CHECK(support::error_text(lists.read(1)).find("called started()") != std::string::npos);
    CHECK_FALSE(lists.order(1, "recover lists"));

    lists.spawn({0});

    CHECK(*lists.read(1) == numbers{1});
    CHECK(lists.histories.empty());
  });
}

TEST_CASE("replication/promotion: a node that dies without an answer is awaited until forget") {
  with_spawned_lists(3, founders(), [](spawned_lists& lists) {
    restart_with_late_file(lists);
    lists.kill({0});
    lists.wait(120);
    CHECK_FALSE(lists.read(1));

    CHECK(lists.order(2, "forget " + address_of(0)));

    CHECK(lists.read(1)->empty());
  });
}

TEST_CASE("replication/promotion: a late file replaces a history that has no events") {
  with_spawned_lists(3, founders(), [](spawned_lists& lists) {
    restart_with_late_file(lists);
    CHECK_FALSE(lists.read(1));
    (*lists.c)[0].system().started();  // too early
    CHECK(lists.read(1)->empty());

    lists.spawn({0});

    CHECK(*lists.read(1) == numbers{1});
    CHECK(lists.shows(1, R"("histories":[])"));
  });
}

TEST_CASE("replication/promotion: one of two files does not begin alone, as it may be outdated") {
  with_spawned_lists(2, with_outside_log(), [](spawned_lists& lists) {
    lists.spawn({0, 1});
    const simulation::disk_image older = (*lists.c)[0].save_disk();
    REQUIRE(lists.append(0, 1).empty());
    lists.kill({0, 1});
    (*lists.c)[0].restore_disk(older);
    lists.spawn({0});
    lists.wait(120);
    CHECK_FALSE(lists.read(0));

    lists.spawn({1});

    CHECK(*lists.read(0) == numbers{1});
  });
}

// After its wait, the copy raises the epochs. So its promotion begins a second time.
TEST_CASE("replication/promotion: a lone copy waits only once for the absent one") {
  with_spawned_lists(2, with_outside_log(), [](spawned_lists& lists) {
    lists.seen.program.replication.serves_alone = true;
    lists.spawn({0, 1});
    REQUIRE(lists.append(0, 1).empty());
    lists.kill({0, 1});
    lists.wait(60);
    lists.spawn({0});
    for (int waits = 0; waits < 60 && !lists.shows(0, "the owner compares its copy"); ++waits) {
      lists.wait(1);
    }
    REQUIRE(lists.shows(0, "the owner compares its copy"));

    lists.wait(11);

    CHECK_FALSE(lists.shows(0, "the owner compares its copy"));
    CHECK(*lists.read(0) == numbers{1});
  });
}

void fork_list(spawned_lists& lists) {
  restart_with_late_file(lists);
  (*lists.c)[0].system().started();  // too early
  lists.wait(10);
  REQUIRE(lists.append(1, 2).empty());
  lists.spawn({0});
  REQUIRE(lists.histories.size() == 1);
  CHECK_FALSE(lists.read(1));
}

TEST_CASE("replication/promotion: an operator switches between two histories, and deletes one") {
  with_spawned_lists(3, founders(), [](spawned_lists& lists) {
    fork_list(lists);
    const std::string older = std::to_string(*lists.histories.begin());
    CHECK(lists.shows(2, "recover lists --keep " + older));
    CHECK_FALSE(lists.order(2, "keep lists 5"));
    CHECK_FALSE(lists.order(0, "drain"));

    CHECK(lists.order(2, "keep lists " + older));
    CHECK(*lists.read(1) == numbers{1});
    CHECK(lists.order(1, "keep lists " + std::to_string(*lists.histories.rbegin())));
    CHECK(*lists.read(1) == numbers{2});

    CHECK(lists.order(0, "discard lists " + older));
    CHECK(lists.shows(1, R"("histories":[])"));
    CHECK(*lists.read(1) == numbers{2});
  });
}

TEST_CASE(
    "replication/promotion: a fork, and the choice of the running history, outlast restarts") {
  with_spawned_lists(3, founders(), [](spawned_lists& lists) {
    fork_list(lists);
    lists.kill({0, 1, 2});
    lists.spawn({0, 1, 2});
    CHECK_FALSE(lists.read(1));

    CHECK(lists.order(1, "keep lists running"));
    lists.kill({0, 1, 2});
    lists.spawn({0, 1, 2});

    CHECK(*lists.read(1) == numbers{2});
    CHECK(lists.shows(1, R"("stops_shards":false)"));
  });
}

// The paused node wakes up as a former owner, just before the survivors form a new cluster.
TEST_CASE("replication/promotion: a new cluster continues with the newest copy in memory") {
  for (std::int64_t tenths = 0; tenths < 20; tenths += 2) {
    with_spawned_lists(3, founders(), [tenths](spawned_lists& lists) {
      simulation::cluster& c = *lists.c;
      lists.seen.program.is_durable = false;
      lists.spawn({0, 1, 2});
      const auto view = newest_view(c);
      const unsigned owner = node_of_member(c, *view, view->shards.at(0).owner);
      const unsigned other = (owner + 1) % 3;
      REQUIRE(lists.append(owner, 1).empty());
      c[owner].pause();
      lists.wait(7);
      REQUIRE(lists.append(other, 2).empty());
      c.run_for(duration::milliseconds(200 + (100 * tenths)));
      const bool leads = lists.shows(other, R"("leader":")" + address_of(other));
      const unsigned leader = leads ? other : (owner + 2) % 3;
      const unsigned survivor = 3 - owner - leader;
      lists.kill({leader});
      c.hold(survivor, owner);  // so the owner does not learn of its removal yet
      c[owner].resume();
      c.run_for(duration::milliseconds(300));
      c.release(survivor, owner);

      lists.spawn({leader});

      CHECK(*lists.read(owner) == numbers{1, 2});
    });
  }
}

TEST_CASE("replication/promotion: a reopened file waits for a second one") {
  with_spawned_lists(3, with_outside_log(), [](spawned_lists& lists) {
    lists.spawn({0, 1, 2});
    const simulation::disk_image older = (*lists.c)[0].save_disk();
    REQUIRE(lists.append(0, 1).empty());
    lists.kill({0, 1, 2});
    (*lists.c)[0].restore_disk(older);
    lists.spawn({0});
    lists.wait(90);
    CHECK(lists.order(0, "forget " + address_of(2)));  // it accepts no loss
    CHECK(lists.shows(0, "may be an older one"));

    lists.spawn({1});

    CHECK(*lists.read(0) == numbers{1});
  });
}

TEST_CASE("replication/promotion: the list beside a deleted log lets an empty node wait") {
  with_spawned_lists(3, with_outside_log(), [](spawned_lists& lists) {
    lists.spawn({0, 1, 2});
    REQUIRE(lists.append(0, 1).empty());
    lists.kill({0, 1, 2});
    (*lists.c)[0].wipe_disk();
    simulation::memory_store& store = (*lists.c)[0].inside().run.log_store.content;
    const std::string list = store.execute(casty::consensus::read_list{type_name}).list;
    lists.c->restore_log_store({});
    (void)store.execute(casty::consensus::keep_list{.type = type_name, .bytes = list});
    lists.spawn({0});
    lists.wait(90);
    CHECK_FALSE(lists.read(0));

    lists.spawn({1, 2});

    CHECK(*lists.read(0) == numbers{1});
    CHECK(lists.seen.lost_shards.empty());
  });
}

TEST_CASE("replication/promotion: after an orderly end, a type in memory begins at any address") {
  with_spawned_lists(2, with_outside_log(), [](spawned_lists& lists) {
    lists.seen.program.is_durable = false;
    lists.kill({1});
    lists.spawn({0});
    REQUIRE(lists.append(0, 1).empty());
    (*lists.c)[0].stop();

    lists.spawn({1});

    CHECK(lists.append(1, 2) == "");
    CHECK(lists.seen.lost_shards.size() == 1);
  });
}

}  // namespace
