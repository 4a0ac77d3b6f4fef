#include "support/simulated_members.hpp"

#include <algorithm>

namespace support {

simulation::options three_founders(std::uint64_t seed, unsigned nodes) {
  return {.seed = seed,
          .nodes = nodes,
          .node = {.seed_nodes = {simulation::address_of(0), simulation::address_of(1),
                                  simulation::address_of(2)},
                   .roles = {"worker"}}};
}

std::vector<unsigned> nodes_up(const simulation::cluster& c) {
  std::vector<unsigned> nodes;
  for (unsigned each = 0; each < c.size(); ++each) {
    if (c[each].is_up()) {
      nodes.push_back(each);
    }
  }
  return nodes;
}

bool is_whole(simulation::cluster& c, const std::vector<unsigned>& nodes) {
  const std::vector<casty::cluster_member> first = c[nodes.front()].system().members();
  return first.size() == nodes.size() && std::ranges::all_of(nodes, [&](unsigned each) {
           return c[each].system().members() == first &&
                  std::ranges::any_of(first, [&](const casty::cluster_member& member) {
                    return member.address == c[each].address() &&
                           member.status == casty::member_status::up && member.is_reachable;
                  });
         });
}

bool is_whole(simulation::cluster& c) {
  const std::vector<unsigned> running = nodes_up(c);
  return running.empty() || is_whole(c, running);
}

}  // namespace support
