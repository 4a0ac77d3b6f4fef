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

/// Sends an order of `casty entity` to the first node, and returns its page.
inline std::string work_order(casty::simulation::cluster& c, const std::string& type,
                              const std::string& id, const std::string& action,
                              const std::string& item) {
  const std::string begun = admin_request(
      c, 0, "work ?type=" + type + "&id=" + id + "&action=" + action + "&item=" + item);
  const std::string_view member = R"("listing":")";
  const std::size_t from = begun.find(member) + member.size();
  const std::string command = "entities-page " + begun.substr(from, begun.find('"', from) - from);
  std::string page;
  do {
    c.run_for(casty::duration::milliseconds(50));
    page = admin_request(c, 0, command);
  } while (page.find(R"("page":null)") != std::string::npos);
  return page;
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
