// Topics whose messages are urgent.
#include "casty/ddata/topic.hpp"

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/sharding/sharded.hpp"
#include "support/data_cluster.hpp"

namespace topic_urgent_test {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;

struct Job {
  int number;
};
struct Alarm {
  static constexpr bool casty_urgent = true;
  int number;
};
struct Subscriber : casty::protocol<Job, Alarm> {};

casty::behavior<Subscriber> subscriber(std::vector<int>& seen) {
  return behaviors::receive<Subscriber>(
      [&seen](casty::actor_context<Subscriber>& ctx,
              Job m) -> casty::task<casty::behavior<Subscriber>> {
        seen.push_back(m.number);
        co_await ctx.sleep(2s);
        co_return behaviors::same;
      },
      [&seen](Alarm m) { seen.push_back(m.number); });
}

TEST_CASE("ddata/topic: an urgent message overtakes the jobs of an actor and of an entity") {
  std::map<std::string, std::vector<int>> seen;
  std::map<unsigned, casty::sharded_ref<Subscriber>> entities;
  const auto start = [&](casty::simulation::node& node) {
    const auto make = [&](const std::string& id) { return subscriber(seen[id]); };
    entities.insert_or_assign(
        node.number(),
        node.system().spawn(behaviors::sharded(make, {.num_shards = 3}), "entities"));
    return support::open_in_memory(node);
  };
  const auto scenario = [&](support::data_cluster& nodes) {
    const auto alarms = nodes[0].topic<Alarm>("alarms");
    const auto actor = nodes.c[0].system().spawn(subscriber(seen["actor"]));
    const auto entity = entities.at(0)["entity"];
    CHECK(alarms.subscribe(actor).get());
    CHECK(alarms.subscribe(entity).get());
    for (const int number : {1, 2}) {
      actor.tell(Job{number});
      entity.tell(Job{number});
    }
    nodes.c.run_for(1s);

    CHECK(alarms.publish({-1}).get() == 2);
    nodes.c.run_for(100ms);
    CHECK(alarms.publish({-2}).get() == 2);
    nodes.c.run_for(5s);

    CHECK(seen["actor"] == std::vector{1, -1, -2, 2});
    // An entity gets its next batch when it has handled its mailbox up to the previous one.
    CHECK(seen["entity"] == std::vector{1, -1, 2, -2});
  };
  support::with_data(scenario, start);
}

}  // namespace topic_urgent_test
