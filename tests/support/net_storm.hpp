/// @file
/// Tests nodes that exchange messages while their connections are reset and cut.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "simulation/fabric.hpp"
#include "support/net_node.hpp"

namespace support {

inline void cut_both_ways(casty::simulation::fabric& over, const std::string& left,
                          const std::string& right) {
  over.cut(left, right);
  over.cut(right, left);
}

/// For `steps` steps of 10 ms, three nodes send messages to each other over failing links. `length`
/// determines the size of each message. Then the links work again. Checks that no message is lost,
/// duplicated or reordered.
///
/// @returns  The number of connection resets.
inline std::size_t check_storm(casty::simulation::fabric& over,
                               const std::map<std::string, net_node*>& nodes, int steps,
                               const std::function<std::size_t()>& length) {
  casty::simulation::world& world = over.simulated_world();
  std::vector<std::string> addresses;
  for (const auto& [address, node] : nodes) {
    addresses.push_back(address);
  }
  REQUIRE(addresses.size() == 3);
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> sent;
  std::size_t resets = 0;
  for (int step = 0; step < steps; ++step) {
    const std::size_t which = world.below(3);
    const std::string& from = addresses[which];
    const std::string& to = addresses[(which + 1 + world.below(2)) % 3];
    std::vector<std::string>& messages = sent[{from, to}];
    const std::string next = std::to_string(messages.size()) + std::string(length(), '.');
    if (nodes.at(from)->send(to, next)) {
      messages.push_back(next);
    }
    if (world.below(15) == 0) {
      over.reset(from, to);
      ++resets;
    }
    if (world.below(100) == 0) {
      cut_both_ways(over, from, to);
    } else if (world.below(50) == 0) {
      over.heal();
    }
    world.run_for(casty::duration::milliseconds(10));
  }
  over.heal();
  world.run_for(casty::duration::seconds(30));
  for (const auto& [pair, messages] : sent) {
    REQUIRE(nodes.at(pair.second)->got[pair.first] == messages);
  }
  for (const auto& [address, node] : nodes) {
    REQUIRE(node->lost_count == 0);
  }
  return resets;
}

}  // namespace support
