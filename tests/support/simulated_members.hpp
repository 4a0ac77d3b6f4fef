/// @file
/// Simulated nodes that are members of one cluster.
#pragma once

#include <cstdint>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/seed_range.hpp"

namespace support {

namespace simulation = casty::simulation;

/// Options of a run. The first three nodes form the cluster, and the others join it.
simulation::options three_founders(std::uint64_t seed, unsigned nodes = 3);

std::vector<unsigned> nodes_up(const simulation::cluster& c);

/// These nodes have the same members: themselves, up and reachable.
bool is_whole(simulation::cluster& c, const std::vector<unsigned>& nodes);
/// The same for all running nodes.
bool is_whole(simulation::cluster& c);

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
