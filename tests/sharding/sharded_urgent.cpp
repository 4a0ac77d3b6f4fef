// Urgent messages to actors of other nodes, and to entities.
#include "casty/sharding/sharded.hpp"

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/runtime/local_worker.hpp"
#include "casty/simulation.hpp"

namespace sharded_urgent_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;

// Both reply with the number of jobs so far.
struct Job {
  std::string data;
  casty::reply_to<int> reply_to;
};
struct Halt {
  static constexpr bool casty_urgent = true;
  casty::reply_to<int> reply_to;
};
struct Machine : casty::protocol<Job, Halt> {};
struct Worked {
  int jobs;
};
using EntityContext = casty::entity_context<Machine, Worked>;

// By this name, the runtime keeps the recovery before urgent messages.
static_assert(casty::detail::operations_of<casty::detail::recovery>.is_own &&
              casty::detail::operations_of<casty::detail::recovery>.name == "recovery");

constexpr casty::entity_type<Machine> stored_machines("stored");

casty::behavior<Machine> slow_machine() {
  return behaviors::with_state<Machine>(
      0,
      [](casty::actor_context<Machine>& ctx, int& jobs,
         const Job& m) -> casty::task<casty::behavior<Machine>> {
        co_await ctx.sleep(duration::seconds(jobs == 0 ? 3 : 0));
        m.reply_to.tell(++jobs);
        co_return behaviors::same;
      },
      [](int& jobs, const Halt& m) {
        m.reply_to.tell(jobs);
        return behaviors::same;
      });
}

// Counts both messages.
casty::behavior<Machine> awaiting_machine(const std::string& id, const casty::journal& journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = id,
      .journal = journal,
      .initial_state = 0,
      .on_event = casty::on_event<Worked>([](int jobs, Worked event) { return jobs + event.jobs; }),
      .on_command = casty::on_command<Machine>(
          [](const int& jobs, const Job& m) {
            m.reply_to.tell(jobs + 1);
            return behaviors::persisted(Worked{1});
          },
          [](casty::actor_context<Machine>& ctx, const int& jobs,
             const Halt& m) -> casty::task<casty::effect<Worked>> {
            co_await ctx.sleep(duration::milliseconds(20));
            m.reply_to.tell(jobs + 1);
            co_return behaviors::persisted(Worked{1});
          }),
  });
}

struct State {
  std::map<unsigned, casty::sharded_ref<Machine>> slow;
  std::map<unsigned, casty::sharded_ref<Machine>> stored;
  std::map<unsigned, casty::sharded_ref<Machine>> awaiting;
};

void start_node(simulation::node& node, State& state) {
  auto& system = node.system();
  system.spawn(slow_machine(), "machine", {.mailbox = {.capacity = 999}});
  const auto make = [](const std::string& /*id*/) { return slow_machine(); };
  state.slow.emplace(
      node.number(),
      system.spawn(
          behaviors::sharded(make, {.num_shards = 1, .wait_max = duration::milliseconds(500)}),
          "slow"));
  const auto entity = behaviors::entity(
      0, casty::on_event<Worked>([](int jobs, Worked event) { return jobs + event.jobs; }),
      casty::on_command<Machine>(
          [](EntityContext& ctx, int jobs, const Job& /*job*/) {
            ctx.persist(Worked{1});
            return jobs + 1;
          },
          [](EntityContext& ctx, int jobs, const Halt& /*halt*/) {
            ctx.persist(Worked{0});
            return jobs;
          }));
  state.stored.emplace(
      node.number(),
      system.host(stored_machines, entity, {.num_shards = 1, .replication = {.replicas = 0}}));
  const auto awaiting = [journal = node.shared_journal("machines")](const std::string& id) {
    return awaiting_machine(id, journal);
  };
  state.awaiting.emplace(node.number(),
                         system.spawn(behaviors::sharded(awaiting, {.num_shards = 2}), "awaiting"));
  system.started();
}

void with_two_nodes(void (*check)(simulation::cluster&, State&)) {
  simulation::options options{
      .nodes = 2, .length = duration::seconds(1), .turns = simulation::turns::uniform};
  options.node.workers = 1;
  options.node.storage = "memory";
  options.node.seed_nodes = {simulation::address_of(0), simulation::address_of(1)};
  simulation::run<State>(options, &start_node, [=](simulation::cluster& nodes, State& state) {
    nodes.run_for(duration::seconds(20));
    check(nodes, state);
  });
}

TEST_CASE("sharding/sharded_urgent: a remote ask overtakes 1,000 jobs in a full mailbox") {
  with_two_nodes([](simulation::cluster& nodes, State& /*state*/) {
    const auto ref = nodes[0].system().lookup<Machine>("/user/machine", nodes[1].address()).get();
    for (int sent = 0; sent < 1001; ++sent) {
      ref.tell(Job{"", casty::ignored});
    }
    nodes.run_for(duration::seconds(1));

    CHECK(nodes[0].system().ask<Halt>(ref).get() == 1);
  });
}

TEST_CASE("sharding/sharded_urgent: a remote ask passes a proxy that refuses jobs") {
  with_two_nodes([](simulation::cluster& nodes, State& /*state*/) {
    const auto ref = nodes[0].system().lookup<Machine>("/user/machine", nodes[1].address()).get();
    while (ref.try_tell(Job{"", casty::ignored})) {
    }

    CHECK(nodes[0].system().ask<Halt>(ref).get() == 0);
  });
}

TEST_CASE("sharding/sharded_urgent: an ask overtakes a backlog that exceeds wait_max") {
  with_two_nodes([](simulation::cluster& nodes, State& state) {
    for (const unsigned node : {0U, 1U}) {
      const auto entity = state.slow.at(node)[std::to_string(node)];
      auto& system = nodes[node].system();
      for (int sent = 0; sent < 1000; ++sent) {
        (void)system.ask<Job>(entity, "");
      }
      nodes.run_for(duration::seconds(1));

      CHECK(system.ask<Job>(entity, "").wait().error() == casty::errc::overloaded);
      CHECK(system.ask<Halt>(entity).get() == 1);
    }
  });
}

TEST_CASE("sharding/sharded_urgent: overtaken requests are still applied once, in order") {
  with_two_nodes([](simulation::cluster& nodes, State& state) {
    constexpr int count = 1500;  // more than a sender keeps open
    for (const unsigned node : {0U, 1U}) {
      const auto entity = state.stored.at(node)[std::to_string(node)].exactly_once();
      auto& system = nodes[node].system();
      std::vector<casty::future<int>> jobs;
      jobs.reserve(count);
      for (int sent = 0; sent < count; ++sent) {
        jobs.push_back(system.ask<Job>(entity, ""));
      }

      CHECK(system.ask<Halt>(entity).get() <= 1024);

      int expected = 0;
      for (auto& each : jobs) {
        REQUIRE(each.get() == ++expected);
      }
    }
  });
}

TEST_CASE("sharding/sharded_urgent: urgent coroutine commands apply once during a hand-off") {
  with_two_nodes([](simulation::cluster& nodes, State& state) {
    auto& system = nodes[0].system();
    std::map<std::string, std::vector<casty::future<int>>> asks;
    for (int round = 0; round < 20; ++round) {
      for (const char* id : {"a", "b", "c", "d", "e", "f"}) {
        const auto entity = state.awaiting.at(0)[id].exactly_once();
        asks[id].push_back(system.ask<Job>(entity, ""));
        asks[id].push_back(system.ask<Halt>(entity));
      }
      nodes.run_for(duration::milliseconds(5));
    }

    nodes[1].stop();

    for (auto& [id, replies] : asks) {
      std::set<int> counts;
      for (auto& each : replies) {
        counts.insert(each.get());
      }
      CHECK(counts.size() == 40);
      CHECK(system.ask<Halt>(state.awaiting.at(0)[id].exactly_once()).get() == 41);
    }
  });
}

TEST_CASE("sharding/sharded: a singleton refuses a local worker") {
  with_two_nodes([](simulation::cluster& nodes, State& /*state*/) {
    const casty::local_worker gui(nodes[0].system());
    const auto single = behaviors::singleton(&slow_machine, {}, {.on = &gui});

    CHECK_THROWS_WITH(nodes[0].system().spawn(single, "single"), doctest::Contains("local_worker"));
  });
}

}  // namespace sharded_urgent_test
