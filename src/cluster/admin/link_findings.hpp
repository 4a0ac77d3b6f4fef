/// @file
/// Explains why peers cannot be reached, so that an operator does not give up nodes that still run.
#pragma once

#include <string>
#include <vector>

#include "net/peer/link_problem.hpp"
#include "observe/node_source.hpp"

namespace casty::cluster {

/// The sentences after a list of missing nodes: the reasons of the transport, and the remedy.
///
/// @param if_gone  The remedy, unless one of the nodes is known to run.
[[nodiscard]] std::string advice_on_missing(const net::link_problems& problems,
                                            const std::vector<std::string>& missing,
                                            const std::string& if_gone);

/// Adds the reasons to the findings about unreachable peers. For peers that refuse connections, it
/// puts a finding first.
void explain_links(const net::link_problems& problems, std::vector<observe::finding>& findings);

}  // namespace casty::cluster
