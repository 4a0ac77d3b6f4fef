#include "ddata/shard/lifetimes.hpp"

#include <chrono>
#include <optional>

#include <doctest/doctest.h>

#include "support/data_cluster.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support;
using casty::errc;

TEST_CASE("ddata/shard/lifetimes: the last change of an entry sets its lifetime") {
  with_data([](data_cluster& nodes) {
    const auto map = nodes[0].map<int, int>("m");
    const auto set = nodes[0].set<int>("s");
    for (int key = 0; key < 6; ++key) {
      (void)map.put(key, 0, 2s);
      (void)set.add(key, 2s);
    }

    CHECK_FALSE(map.compare_and_set(0, 9, 1, 1h).get());
    CHECK_FALSE(map.put(1, 1).get());
    CHECK(map.expire(2, casty::duration::max()).get());
    CHECK(map.expire(3, 4s).get());
    CHECK(map.compare_and_set(4, 0, 1, 4s).get());
    CHECK(map.erase(5).get());
    CHECK(map.compare_and_set(5, std::nullopt, 1).get());
    CHECK(set.expire(0, 4s).get());

    nodes.c.run_for(1500ms);
    CHECK(map.size().get() == 6);
    nodes.c.run_for(500ms);
    CHECK(map.get(0).get() == std::nullopt);
    CHECK_FALSE(map.expire(0, 1h).get());
    CHECK(map.pages().get().entries.size() == 5);
    CHECK(set.size().get() == 1);
    nodes.c.run_for(2s);
    CHECK(map.size().get() == 3);
    CHECK(set.add(0).get());
  });
}

TEST_CASE("ddata/shard/lifetimes: the first change of a counter begins its window") {
  with_data([](data_cluster& nodes) {
    const auto counter = nodes[0].counter("c");
    CHECK_FALSE(counter.expire(1s).get());

    CHECK(counter.increment(5, 2s).get() == 5);
    nodes.c.run_for(1500ms);
    CHECK(counter.increment(1, 2s).get() == 6);
    CHECK(counter.increment().get() == 7);
    nodes.c.run_for(500ms);
    CHECK(counter.decrement(1, 1s).get() == -1);
    nodes.c.run_for(1s);
    CHECK(counter.increment(1, 1s).get() == 1);
    CHECK(counter.expire(1h).get());
    nodes.c.run_for(2s);
    CHECK(counter.get().get() == 1);
  });
}

TEST_CASE("ddata/shard/lifetimes: a lifetime that is not positive changes nothing") {
  with_data([](data_cluster& nodes) {
    const auto map = nodes[0].map<int, int>("m");
    CHECK(map.put(1, 1).get());

    CHECK(has(failure_of(map.put(1, 2, 0s)), "lifetime must be positive"));
    CHECK(map.expire(1, -1s).wait().error() == errc::bad_argument);
    CHECK(nodes[0].counter("c").increment(1, 0s).wait().error() == errc::bad_argument);

    CHECK(map.get(1).get() == 1);
    CHECK(nodes[0].counter("c").get().get() == 0);
  });
}

TEST_CASE("ddata/shard/lifetimes: they continue after a failover, and ignore a jump at the owner") {
  with_data([](data_cluster& nodes) {
    const auto set = nodes[0].set<int>("s");
    for (int key = 0; key < 40; ++key) {
      (void)set.add(key, 30s);
    }
    CHECK(set.size().get() == 40);

    nodes.c[2].cut_power();
    nodes.c.run_for(20s);
    CHECK(set.size().get() == 40);
    nodes.c[0].set_wall_clock_error(24h);
    nodes.c[1].set_wall_clock_error(-24h);

    nodes.c.run_for(9s);
    CHECK(set.size().get() == 40);
    nodes.c.run_for(1s);
    CHECK(set.size().get() == 0);
  });
}

}  // namespace
