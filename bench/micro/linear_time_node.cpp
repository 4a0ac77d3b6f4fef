// Measures many steps on a node that stores many refs, asks, names or records. Code that takes
// linear time needs less than a fifth of the goal, and quadratic code several times the goal.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "casty/simulation.hpp"
#include "cluster/membership/gossip.hpp"
#include "remote/opcodes.hpp"
#include "simulation/run_state.hpp"
#include "support/net_node.hpp"
#include "support/single_run.hpp"

namespace {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::actor_ref;
using casty::duration;

struct Keep {
  casty::reply_to<std::uint64_t> reply_to;
};
struct Quit {};
struct Meet {
  actor_ref<Quit> other;
};
struct Count {
  casty::reply_to<std::uint64_t> reply_to;
};
struct Keeper : casty::protocol<Keep, Meet, Count, Quit> {};

struct kept {
  std::vector<casty::reply_to<std::uint64_t>> asks;
  std::vector<actor_ref<Quit>> refs;
};

casty::behavior<Keeper> keeper() {
  return behaviors::with_state<Keeper>(
      kept{},
      [](kept& state, const Keep& message) {
        state.asks.push_back(message.reply_to);
        return behaviors::same;
      },
      [](kept& state, const Meet& message) {
        state.refs.push_back(message.other);
        return behaviors::same;
      },
      [](kept& state, const Count& message) {
        message.reply_to.tell(state.asks.size() + state.refs.size());
        return behaviors::same;
      },
      [](kept&, Quit) { return behaviors::stopped; });
}

std::size_t steps(std::size_t measured) { return bench::is_tiny() ? 100 : measured; }

// Calls `scenario(cluster, remote)` with two nodes. `remote` is the keeper of node 1, from node 0.
void on_two_nodes(const std::function<void(simulation::cluster&, actor_ref<Keeper>)>& scenario) {
  (void)simulation::run<int>(
      {.nodes = 2, .length = duration::seconds(1), .node = {.name = "bank", .secret = "sesame"}},
      [](simulation::node& node, int&) { node.system().spawn(keeper(), "keeper"); },
      [&](simulation::cluster& nodes, int&) {
        scenario(nodes, nodes[0].system().lookup<Keeper>("/user/keeper", nodes[1].address()).get());
      });
}

// The reply to any lookup shows the incarnation.
std::uint64_t incarnation_of_first(simulation::cluster& nodes, support::net_node& peer) {
  casty::wire::byte_buffer lookup;
  write_opcode(lookup, casty::remote::opcode::lookup);
  lookup.append_varint(1);
  casty::remote::write_text(lookup, "/user/unknown");
  casty::remote::write_text(lookup, "Keeper");
  lookup.append_varint(0);
  bench::require(peer.send(nodes[0].address(), support::text_of(lookup.view())),
                 "the lookup is not sent");
  nodes.run_for(duration::seconds(1));
  return peer.runs.at(nodes[0].address());
}

// A third node sends goodbyes to node 0, whose 20,000 refs or asks are on node 1.
void measure_goodbyes(benchmark::State& state, simulation::cluster& nodes,
                      const actor_ref<Keeper>& remote) {
  casty::clustered_actor_system& system = nodes[0].system();
  bench::require(system.ask<Count>(remote).within(bench::timeout_max).get() == steps(20'000),
                 "a message is missing");
  simulation::simulated_transport transport(nodes[0].inside().run.network, "third:1");
  support::net_node third(transport, "third:1");
  casty::wire::byte_buffer goodbye;
  write_opcode(goodbye, casty::remote::opcode::goodbye);
  goodbye.append_number(incarnation_of_first(nodes, third));
  for (std::size_t each = 0; each < steps(20'000); ++each) {
    bench::require(third.send(nodes[0].address(), support::text_of(goodbye.view())),
                   "a goodbye is not sent");
  }
  bench::measure_once(state, [&] { nodes.run_for(duration::seconds(2)); });
  bench::require(third.events.size() == 1 && third.at.is_idle(), "a goodbye has not arrived");
}

void goodbyes_beside_refs(benchmark::State& state) {
  on_two_nodes([&](simulation::cluster& nodes, const actor_ref<Keeper>& remote) {
    for (std::size_t each = 0; each < steps(20'000); ++each) {
      remote.tell(Meet{nodes[0].system().spawn(keeper())});
    }
    measure_goodbyes(state, nodes, remote);
  });
}
BENCHMARK(goodbyes_beside_refs)->Apply(bench::single_run);

void goodbyes_beside_asks(benchmark::State& state) {
  on_two_nodes([&](simulation::cluster& nodes, const actor_ref<Keeper>& remote) {
    std::vector<casty::future<std::uint64_t>> asks;
    while (asks.size() < steps(20'000)) {
      asks.push_back(nodes[0].system().ask<Keep>(remote).within(bench::timeout_max));
    }
    measure_goodbyes(state, nodes, remote);
  });
}
BENCHMARK(goodbyes_beside_asks)->Apply(bench::single_run);

void named_actors_stop(benchmark::State& state) {
  on_two_nodes([&](simulation::cluster& nodes, const actor_ref<Keeper>&) {
    casty::clustered_actor_system& system = nodes[0].system();
    std::vector<actor_ref<Keeper>> actors;
    while (actors.size() < steps(30'000)) {
      actors.push_back(system.spawn(keeper(), "keeper" + std::to_string(actors.size())));
    }
    nodes.run_for(duration::seconds(1));
    for (const auto& each : actors) {
      each.tell(Quit{});
    }
    bench::measure_once(state, [&] { nodes.run_for(duration::seconds(1)); });
    bench::require(!system.ask<Count>(actors.back()).wait().has_value(), "an actor still runs");
  });
}
BENCHMARK(named_actors_stop)->Apply(bench::single_run);

void gossip_deletions(benchmark::State& state) {
  casty::cluster::gossip receiver;
  receiver.set_members(1, {1, 2});
  casty::cluster::gossip_records deletions{.writer = 2, .version = steps(100'000)};
  for (std::uint64_t version = 1; version <= deletions.version; ++version) {
    deletions.records[std::to_string(version)] = {.version = version};
  }
  bench::measure_once(state, [&] { receiver.receive(deletions); });
  const auto reply = receiver.receive(casty::cluster::gossip_versions{});
  bench::require(reply.records.at(0).version == deletions.version, "a deletion is missing");
}
BENCHMARK(gossip_deletions)->Apply(bench::single_run);

}  // namespace
