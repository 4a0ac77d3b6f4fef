// Deployments after which only the walk can repair a state.
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/simulation.hpp"

namespace walk_deployments_test {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

struct Deposit {
  int times;
  casty::reply_to<casty::done> reply_to;
};
struct Attach {
  std::uint32_t bytes;
  casty::reply_to<casty::done> reply_to;
};
struct Balance {
  casty::reply_to<std::int64_t> reply_to;
};
struct Account : casty::protocol<Deposit, Attach, Balance> {};
struct Deposited {};
struct Attached {
  std::uint32_t bytes;
};
struct Event : casty::protocol<Deposited, Attached> {};
struct State {
  std::int64_t balance = 0;
  std::string documents;
};

namespace {

constexpr casty::entity_type<Account> accounts("accounts");

// Each version but "2" counts a deposit twice. A fourth node runs another program.
void start_node(simulation::node& node) {
  using context = casty::entity_context<Account, Event>;
  const auto account = behaviors::entity(
      State(),
      casty::on_event<Event>(
          [step = node.version() == "2" ? 1 : 2](State& s, Deposited /*e*/) { s.balance += step; },
          [](State& s, Attached e) { s.documents.append(e.bytes, 'x'); }),
      casty::on_command<Account>(
          [](context& ctx, const Deposit& m) {
            for (int count = 0; count < m.times; ++count) {
              ctx.persist(Deposited{});
            }
          },
          [](context& ctx, const Attach& m) { ctx.persist(Attached{m.bytes}); },
          [](const State& s, const Balance& /*m*/) { return s.balance; }));
  if (node.number() < 3) {
    node.system().host(accounts, account, {.num_shards = 6, .replay_version = "1"});
  }
  node.system().started();
}

void run(unsigned count, std::uint64_t seed,
         const std::function<void(simulation::cluster&)>& scenario) {
  const simulation::options options{
      .seed = seed,
      .nodes = count,
      .node = {.log = casty::log_level::off, .storage = "sqlite:events"}};
  (void)simulation::run(options, start_node, scenario);
}

void deploy(simulation::cluster& nodes, const std::string& version) {
  for (unsigned number = 0; number < nodes.size() && number < 3; ++number) {
    nodes[number].stop();
    nodes[number].set_version(version);
    nodes[number].start();
    nodes.run_for(3s);
  }
}

void deposit(simulation::cluster& nodes) {
  nodes[0].system().ask<Deposit>(accounts["a"], 200).get();
}

std::int64_t balance_after(simulation::cluster& nodes, casty::duration wait) {
  nodes.run_for(wait);
  return nodes[0].system().ask<Balance>(accounts["a"]).get();
}

TEST_CASE("sharding/snapshot_walk: a member that does not host the type may have another version") {
  run(4, 1, [](simulation::cluster& nodes) {
    deposit(nodes);
    deploy(nodes, "2");

    CHECK(balance_after(nodes, 5min) == 200);
  });
}

TEST_CASE("sharding/snapshot_walk: a wrong snapshot ends although the state has grown too large") {
  run(1, 1, [](simulation::cluster& nodes) {
    deposit(nodes);
    nodes[0].system().ask<Attach>(accounts["a"], 9'000'000U).get();
    deploy(nodes, "2");

    CHECK(balance_after(nodes, 10min) == 200);
    CHECK(balance_after(nodes, 10min) == 200);
  });
}

TEST_CASE("sharding/snapshot_walk: it checks the snapshot of a rollback that is killed at once") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    run(1, seed, [](simulation::cluster& nodes) {
      deposit(nodes);
      deploy(nodes, "2");
      nodes.run_for(2min);
      deploy(nodes, "1");
      deposit(nodes);
      nodes.run_for(std::chrono::microseconds(nodes.below(5000)));
      nodes[0].kill();
      nodes[0].set_version("2");
      nodes[0].start();

      CHECK(balance_after(nodes, 5min) == 400);
    });
  }
}

}  // namespace

}  // namespace walk_deployments_test
