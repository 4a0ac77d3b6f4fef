/// @file
/// The reason why a node has no connection to a peer.
#pragma once

#include <map>
#include <string>

namespace casty::net {

struct link_problem {
  std::string reason = {};
  /// The peer runs, but one side refuses the certificate, secret or version of the other.
  bool is_refusal = false;
};

/// By the address of the peer.
using link_problems = std::map<std::string, link_problem>;

}  // namespace casty::net
