// The floor and the hosts, as programs and operators see them.
#include <string>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "support/spawned_lists.hpp"

namespace {

using namespace support::replicated;
using simulation::address_of;

// The other nodes have no files of the type.
void spawn_on_three(spawned_lists& lists) {
  for (unsigned each = 3; each < lists.c->size(); ++each) {
    (*lists.c)[each].system().started();
  }
  lists.spawn({0, 1, 2});
}

// Each death is noticed before the next one.
void kill_two_hosts(spawned_lists& lists) {
  spawn_on_three(lists);
  REQUIRE(lists.append(0, 1).empty());
  for (const unsigned each : {1U, 2U}) {
    lists.kill({each});
    lists.wait(30);
  }
}

TEST_CASE("replication/host_rules: the last of three hosts waits for another one, or for forget") {
  for (const bool forgets : {false, true}) {
    with_spawned_lists(3, with_outside_log(), [forgets](spawned_lists& lists) {
      kill_two_hosts(lists);
      CHECK_FALSE(lists.append(0, 2).empty());
      CHECK(lists.shows(0, "casty cluster forget " + address_of(2)));
      CHECK_FALSE(lists.order(0, "forget elsewhere:1"));
      CHECK_FALSE(lists.order(0, "forget " + address_of(0)));

      if (forgets) {
        CHECK(lists.order(0, "forget " + address_of(2)));
      } else {
        lists.spawn({1});
      }

      CHECK(lists.append(0, 3) == "");
      CHECK(lists.read(0)->front() == 1);
      CHECK(lists.seen.lost_shards.empty());
    });
  }
}

TEST_CASE("replication/host_rules: with serves_alone, the last host continues") {
  casty::cluster_options node = with_outside_log();
  node.config = casty::parse_config("[defaults.replication]\nserves_alone = true\n");
  with_spawned_lists(3, node, [](spawned_lists& lists) {
    kill_two_hosts(lists);
    CHECK(lists.append(0, 2) == "");
  });
}

TEST_CASE("replication/host_rules: a cluster shrinks to one host in order, and grows again") {
  for (const bool drains : {false, true}) {
    with_spawned_lists(3, support::three_founders(1).node, [drains](spawned_lists& lists) {
      lists.spawn({0, 1, 2});
      for (const unsigned each : {1U, 2U}) {
        CHECK((!drains || lists.order(each, "drain")));
        (*lists.c)[each].stop();
        CHECK(lists.append(0, each) == "");
      }
      CHECK(lists.shows(0, R"("min_acks":null)"));

      lists.spawn({1, 2});

      CHECK(lists.shows(0, R"("min_acks":1)"));
    });
  }
}

TEST_CASE("replication/host_rules: the loss of a host that has continued alone is not silent") {
  with_spawned_lists(3, support::three_founders(1).node, [](spawned_lists& lists) {
    lists.spawn({0, 1, 2});
    (*lists.c)[1].stop();
    (*lists.c)[2].stop();
    REQUIRE(lists.append(0, 1).empty());
    lists.kill({0});
    (*lists.c)[0].wipe_disk();

    lists.spawn({0, 1, 2});

    CHECK_FALSE(lists.read(0));
    CHECK(lists.shows(0, "casty cluster recover lists"));
  });
}

// Otherwise the two could later form a cluster that knows nothing of the new host.
TEST_CASE("replication/host_rules: a new host counts only when two earlier ones know it") {
  with_spawned_lists(5, support::three_founders(1).node, [](spawned_lists& lists) {
    kill_two_hosts(lists);

    lists.spawn({3});

    CHECK_FALSE(lists.append(0, 2).empty());
    CHECK(lists.order(0, "forget " + address_of(2)));
    CHECK(lists.append(0, 3) == "");
  });
}

TEST_CASE("replication/host_rules: hosts that always get new addresses do not pile up") {
  with_spawned_lists(7, with_outside_log(), [](spawned_lists& lists) {
    spawn_on_three(lists);
    for (unsigned each = 0; each < 4; ++each) {
      lists.kill({each});
      lists.wait(15);
      lists.spawn({each + 3});
      CHECK(lists.append(each + 3, each) == "");
    }
    CHECK(lists.read(6)->size() == 4);
    CHECK(lists.shows(6, R"("min_acks":1)"));
    CHECK(view_of((*lists.c)[6])->records.begin()->second->list.hosts.size() == 3);
  });
}

TEST_CASE("replication/host_rules: a singleton that stores nothing waits for no replica") {
  const casty::cluster_options node{
      .config = casty::parse_config("[defaults.replication]\nreplicas = 2\nmin_acks = 1\n")};
  with_spawned_lists(1, node, [](spawned_lists& lists) {
    const auto plain = [] {
      return behaviors::receive<Read>([](const Read& request) {
        request.reply_to.tell(numbers{7});
        return behaviors::same;
      });
    };
    casty::clustered_actor_system& system = (*lists.c)[0].system();

    CHECK(system.ask<Read>(system.spawn(behaviors::singleton(plain), "clock")).wait());
    lists.wait(5);
    CHECK_FALSE(lists.shows(0, R"("reason":"copies")"));
  });
}

// The drain may leave two hosts, and so floor 1, while one of them is cut off.
TEST_CASE("replication/host_rules: a drain during a partition loses nothing") {
  for (unsigned pair = 0; pair < 9; ++pair) {
    CAPTURE(pair);
    with_spawned_lists(3, with_outside_log(), [pair](spawned_lists& lists) {
      const unsigned drained = pair / 3;
      const unsigned isolated = pair % 3;
      lists.spawn({0, 1, 2});
      REQUIRE(lists.append(0, 1).empty());

      lists.c->partition({isolated});
      REQUIRE(lists.order(drained, "drain"));
      lists.wait(30);
      CHECK(lists.append((isolated + 1) % 3, 2) == "");
      lists.c->heal();
      lists.wait(60);
      lists.kill({drained});
      lists.wait(15);

      CHECK(*lists.read((drained + 1) % 3) == numbers{1, 2});
      CHECK(lists.seen.lost_shards.empty());
      CHECK(lists.histories.empty());
    });
  }
}

// The file of node 0 still has node 1 as a host that has left in order.
TEST_CASE("replication/host_rules: a host that has left, returned and failed keeps the floor") {
  with_spawned_lists(3, with_outside_log(), [](spawned_lists& lists) {
    lists.spawn({0, 1, 2});
    (*lists.c)[1].stop();
    lists.wait(5);
    lists.kill({0});
    lists.wait(15);
    lists.spawn({1});
    REQUIRE(lists.append(1, 1).empty());
    lists.kill({1});
    lists.wait(15);
    lists.spawn({0});
    REQUIRE(lists.append(0, 2).empty());

    (*lists.c)[2].stop();
    lists.wait(5);

    CHECK_FALSE(lists.append(0, 3).empty());
    CHECK(lists.shows(0, R"("min_acks":1)"));
  });
}

TEST_CASE("replication/host_rules: forget lasts until its host joins again") {
  with_spawned_lists(3, with_outside_log(), [](spawned_lists& lists) {
    kill_two_hosts(lists);
    REQUIRE(lists.order(0, "forget " + address_of(2)));
    lists.wait(60);
    CHECK(is_forgotten(view_of((*lists.c)[0])->orders, address_of(2)));

    lists.spawn({1, 2});
    lists.kill({2});
    lists.wait(30);

    CHECK(lists.shows(0, R"("min_acks":1)"));
  });
}

TEST_CASE("replication/host_rules: forget of a running member ends after 30 s") {
  with_spawned_lists(3, with_outside_log(), [](spawned_lists& lists) {
    (*lists.c)[2].system().started();
    lists.spawn({0, 1});
    REQUIRE(lists.order(0, "forget " + address_of(2)));
    CHECK(is_forgotten(view_of((*lists.c)[1])->orders, address_of(2)));

    lists.wait(30);

    CHECK(view_of((*lists.c)[1])->orders.empty());
  });
}

}  // namespace
