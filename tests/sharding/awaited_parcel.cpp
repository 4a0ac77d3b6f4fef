// A `send` to an entity, a singleton, or an actor on another node.
#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/runtime/receptionist.hpp"
#include "casty/runtime/routers.hpp"
#include "casty/simulation.hpp"

namespace awaited_parcel_test {

using namespace std::chrono_literals;
using casty::errc;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

struct Job {
  int number;
};

namespace {

constexpr casty::entity_type<Job> workers("workers");
constexpr casty::spawn_options narrow{.mailbox = {.capacity = 2}};
constexpr int jobs = 60;

struct World {
  casty::duration time_of_job = 20ms;
  std::map<unsigned, casty::sharded_ref<Job>> entities;  // by node
  std::map<unsigned, casty::actor_ref<Job>> singletons;
  std::vector<int> handled;
  std::vector<errc> failures;
  int sent = 0;
  int backlog_max = 0;

  [[nodiscard]] casty::behavior<Job> worker() {
    return behaviors::receive<Job>(
        [this](casty::actor_context<Job>& ctx, Job m) -> casty::task<void> {
          co_await ctx.sleep(time_of_job);
          handled.push_back(m.number);
        });
  }

  template <class Ref>
  void feed(simulation::node& from, const Ref& to) {
    const auto send_all = [this, to](Job m) -> casty::task<void> {
      for (int number = 0; number < m.number; ++number) {
        try {
          co_await to.template send<Job>(number);
          backlog_max = std::max(backlog_max, ++sent - static_cast<int>(handled.size()));
        } catch (const casty::error& failure) {
          failures.push_back(failure.code());
        }
      }
    };
    from.system().spawn(behaviors::receive<Job>(send_all)).tell(Job{jobs});
  }

  void check_all_handled(int backlog_limit) const {
    std::vector<int> all(jobs);
    std::iota(all.begin(), all.end(), 0);
    CHECK(handled == all);
    CHECK(failures.empty());
    CHECK(backlog_max <= backlog_limit);
  }
};

void start_node(simulation::node& node, World& world) {
  casty::clustered_actor_system& system = node.system();
  const auto entity = [&world](const std::string& /*id*/) { return world.worker(); };
  world.entities.insert_or_assign(
      node.number(),
      system.spawn(behaviors::sharded(entity, {.num_shards = 3, .mailbox = narrow.mailbox}),
                   workers));
  world.singletons.insert_or_assign(
      node.number(),
      system.spawn(behaviors::singleton([&world] { return world.worker(); }, {}, narrow), "one"));
  (void)system.spawn(world.worker(), "worker", narrow);
}

// Over the seeds, the sender is on each node.
void explore(const std::function<void(simulation::cluster&, simulation::node&, World&)>& scenario) {
  const simulation::options options{.node = {.log = casty::log_level::off}};
  const auto run = [&](simulation::cluster& nodes, World& world) {
    nodes.run_for(10s);
    scenario(nodes, nodes[static_cast<unsigned>(nodes.seed() % 3)], world);
  };
  CHECK(simulation::explore<World>(3, options, start_node, run).runs == 3);
}

casty::actor_ref<Job> remote_worker(simulation::cluster& nodes, simulation::node& from) {
  return from.system().lookup<Job>("/user/worker", nodes[(from.number() + 1) % 3].address()).get();
}

TEST_CASE("sharding/awaited_parcel: a send waits for the mailbox of an entity") {
  explore([](simulation::cluster& nodes, simulation::node& sender, World& world) {
    world.feed(sender, world.entities.at(sender.number())["a"]);
    nodes.run_for(10s);

    world.check_all_handled(3);
  });
}

TEST_CASE("sharding/awaited_parcel: sends keep their order and their limit while shards move") {
  explore([](simulation::cluster& nodes, simulation::node& sender, World& world) {
    world.time_of_job = 100ms;
    world.feed(sender, world.entities.at(sender.number())["a"]);
    nodes.run_for(500ms);
    nodes[(sender.number() + 1) % 3].stop();
    nodes.run_for(1min);

    world.check_all_handled(3);
  });
}

TEST_CASE("sharding/awaited_parcel: the callback of a send can start the next one") {
  explore([](simulation::cluster& nodes, simulation::node& sender, World& world) {
    const casty::entity_ref<Job> entity = world.entities.at(sender.number())["a"];
    const std::function<void(errc)> send_next = [&](errc failure) {
      if (failure == errc{} && world.sent < jobs) {
        entity.send<Job>(world.sent++).then(send_next);
      }
    };
    send_next({});
    nodes.run_for(10s);

    world.check_all_handled(0);
  });
}

TEST_CASE("sharding/awaited_parcel: a send waits for the mailbox of a singleton") {
  explore([](simulation::cluster& nodes, simulation::node& sender, World& world) {
    world.feed(sender, world.singletons.at(sender.number()));
    nodes.run_for(10s);

    world.check_all_handled(3);
  });
}

TEST_CASE("remote/node: a send waits for the mailbox on the other node") {
  explore([](simulation::cluster& nodes, simulation::node& sender, World& world) {
    world.feed(sender, remote_worker(nodes, sender));
    nodes.run_for(10s);

    world.check_all_handled(3);
  });
}

TEST_CASE("remote/node: a group passes a send on to a routee on another node") {
  explore([](simulation::cluster& nodes, simulation::node& sender, World& world) {
    const casty::service_key<Job> key("jobs");
    casty::receptionist(sender.system()).register_service(key, remote_worker(nodes, sender));
    world.feed(sender, sender.system().spawn(behaviors::group(key)));
    nodes.run_for(10s);

    world.check_all_handled(jobs);
  });
}

TEST_CASE("sharding/awaited_parcel: a send that times out does not wait in the mailbox for ever") {
  for (const bool is_entity : {true, false}) {
    explore([is_entity](simulation::cluster& nodes, simulation::node& sender, World& world) {
      world.time_of_job = 10min;
      if (is_entity) {
        world.feed(sender, world.entities.at(sender.number())["a"]);
      } else {
        world.feed(sender, remote_worker(nodes, sender));
      }
      nodes.run_for(6min);
      world.time_of_job = 1ms;
      nodes.run_for(6min);

      CHECK(world.failures == std::vector(jobs - 3, errc::timeout));
      CHECK(world.handled == std::vector{0, 1, 2});
    });
  }
}

TEST_CASE("remote/node: the callback of a send gets the failure of a node that has died") {
  explore([](simulation::cluster& nodes, simulation::node& sender, World& world) {
    const casty::actor_ref<Job> worker = remote_worker(nodes, sender);
    std::vector<errc> outcomes;
    const auto record = [&outcomes](errc outcome) { outcomes.push_back(outcome); };
    worker.send<Job>(0).then(record);
    nodes.run_for(1s);
    nodes[(sender.number() + 1) % 3].kill();
    worker.send<Job>(1).then(record);
    nodes.run_for(1min);

    REQUIRE(outcomes.size() == 2);
    CHECK(outcomes[0] == errc{});
    CHECK(outcomes[1] != errc{});
    CHECK(world.handled == std::vector{0});
  });
}

}  // namespace

}  // namespace awaited_parcel_test
