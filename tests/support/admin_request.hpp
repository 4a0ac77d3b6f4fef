/// @file
/// Sends requests to simulated nodes, as the program `casty` does.
#pragma once

#include <cstddef>
#include <string>

#include "casty/simulation.hpp"
#include "simulation/run_state.hpp"

namespace support {

/// Returns the reply.
inline std::string admin_request(casty::simulation::cluster& c, unsigned node,
                                 const std::string& command) {
  casty::simulation::node_process& process = c[node].inside().process();
  std::string reply;
  process.net.post([&] { reply = process.request("casty 1 " + command); });
  c.eventually("a reply", [&] { return !reply.empty(); }, casty::duration::seconds(1));
  return reply;
}

/// Whether a reply to `status` shows the voters that so many members should have.
inline bool has_all_voters(const std::string& status, std::size_t members) {
  const std::string voter = R"("votes":true)";
  std::size_t voters = 0;
  for (auto at = status.find(voter); at != std::string::npos; at = status.find(voter, at + 1)) {
    ++voters;
  }
  return voters >= (members < 3 ? 1 : members < 5 ? 3 : 5);
}

}  // namespace support
