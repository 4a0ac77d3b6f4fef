/// @file
/// Simulated nodes that are members of one cluster.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/seed_range.hpp"

namespace support {

namespace simulation = casty::simulation;

/// Options of a run. The first three nodes form the cluster, and the others join it.
inline simulation::options three_founders(std::uint64_t seed, unsigned nodes = 3) {
  return {.seed = seed,
          .nodes = nodes,
          .node = {.seed_nodes = {simulation::address_of(0), simulation::address_of(1),
                                  simulation::address_of(2)},
                   .roles = {"worker"}}};
}

inline std::vector<unsigned> nodes_up(const simulation::cluster& c) {
  std::vector<unsigned> nodes;
  for (unsigned each = 0; each < c.size(); ++each) {
    if (c[each].is_up()) {
      nodes.push_back(each);
    }
  }
  return nodes;
}

/// These nodes have the same members: themselves, up and reachable.
inline bool is_whole(simulation::cluster& c, const std::vector<unsigned>& nodes) {
  const std::vector<casty::cluster_member> first = c[nodes.front()].system().members();
  return first.size() == nodes.size() && std::ranges::all_of(nodes, [&](unsigned each) {
           return c[each].system().members() == first &&
                  std::ranges::any_of(first, [&](const casty::cluster_member& member) {
                    return member.address == c[each].address() &&
                           member.status == casty::member_status::up && member.is_reachable;
                  });
         });
}
/// The same for all running nodes.
inline bool is_whole(simulation::cluster& c) {
  const std::vector<unsigned> running = nodes_up(c);
  return running.empty() || is_whole(c, running);
}

/// Runs a scenario on whole clusters, some time after their start: all members have leases.
template <class State, class Program, class Scenario>
void on_formed_clusters(unsigned nodes, const Program& program, const Scenario& scenario) {
#ifdef CASTY_SANITIZED
  constexpr std::uint64_t seeds = 3;  // they are slow
#else
  constexpr std::uint64_t seeds = 10;
#endif
  for (std::uint64_t seed = 1; seed <= support::seeds_of_suite(seeds); ++seed) {
    CAPTURE(seed);
    (void)simulation::run<State>(
        three_founders(seed, nodes), program, [&](simulation::cluster& c, State& state) {
          c.eventually("one cluster", [&] { return is_whole(c); }, casty::duration::seconds(5));
          c.run_for(casty::duration::seconds(2));
          scenario(c, state);
        });
  }
}

}  // namespace support
