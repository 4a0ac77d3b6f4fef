#include "net/transport/stranger_throttle.hpp"

#include <string>

#include <doctest/doctest.h>

#include "simulation/transport.hpp"
#include "support/passing_transport.hpp"

namespace {

using casty::duration;

// Tasks take no time in a simulation, so this clock adds it.
struct working_clock final : support::passing_network {
  using passing_network::passing_network;
  [[nodiscard]] duration now() const override { return passing_network::now() + worked; }
  duration worked = {};
};

struct throttled_tasks {
  void add(const std::string& host, duration time) {
    throttle.run(host, [this, host, time] {
      clock.worked = clock.worked + time;
      order += host;
      return true;
    });
  }

  casty::simulation::world world{1};
  casty::simulation::fabric network{world};
  casty::simulation::simulated_transport transport{network, "node:1"};
  working_clock clock{transport};
  casty::net::stranger_throttle throttle{clock};
  std::string order;
};

TEST_CASE("net/transport/stranger_throttle: a pause is as long as the work before it") {
  throttled_tasks tasks;
  for (int count = 0; count < 100; ++count) {
    tasks.add("a", duration::milliseconds(10));
  }
  CHECK(tasks.order.size() == 1);
  tasks.world.run_for(duration::milliseconds(35));
  CHECK(tasks.order.size() == 4);
}

TEST_CASE("net/transport/stranger_throttle: short tasks run at once") {
  throttled_tasks tasks;
  tasks.add("a", duration::nanoseconds(100'000));
  tasks.add("a", duration::nanoseconds(100'000));
  CHECK(tasks.order == "aa");
}

TEST_CASE("net/transport/stranger_throttle: hosts take turns") {
  throttled_tasks tasks;
  for (const char* host : {"a", "a", "a", "a", "b", "b"}) {
    tasks.add(host, duration::milliseconds(10));
  }
  tasks.world.run_for(duration::seconds(1));
  CHECK(tasks.order == "aababa");
}

TEST_CASE("net/transport/stranger_throttle: later hosts do not overtake a waiting one") {
  throttled_tasks tasks;
  for (const char* host : {"b", "a", "c", "d", "e"}) {
    tasks.add(host, duration::milliseconds(10));
  }
  tasks.world.run_for(duration::seconds(1));
  CHECK(tasks.order == "bacde");
}

TEST_CASE("net/transport/stranger_throttle: tasks of closed streams do not use up a turn") {
  throttled_tasks tasks;
  for (const char* host : {"a", "a", "a"}) {
    tasks.add(host, duration::milliseconds(10));
    tasks.throttle.run("b", [] { return false; });
  }
  tasks.add("b", duration::milliseconds(10));
  tasks.world.run_for(duration::seconds(1));
  CHECK(tasks.order == "abaa");
}

}  // namespace
