/// @file
/// Samples of the node protocol, encoded by the library with which the program is linked.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "net/peer/handshake.hpp"

namespace releases {

/// Bytes by the name of the sample, which has the form "kind/name".
using samples = std::map<std::string, std::string>;

/// Membership, Raft, the handshake, shards and enums. record.py also compiles the samples with the
/// last release, whose file node_protocol_N.txt has their bytes. So their values must not change.
[[nodiscard]] samples member_samples();
/// Replicated types: their changes of the agreed log, notes and gossip records.
[[nodiscard]] samples replication_samples();
/// The admission, the handshake and the polls of a client.
[[nodiscard]] samples client_samples();
/// Messages to and about entities.
[[nodiscard]] samples entity_samples();
[[nodiscard]] samples all_samples();

/// The side that accepts the connection in the samples "handshake/...".
inline const casty::net::node_credentials& acceptor_credentials() {
  static const casty::net::node_credentials credentials{{"b:2", 0x0B0B}, "bank", "old secret"};
  return credentials;
}
/// The same in the samples "handshake/client_...".
[[nodiscard]] const casty::net::node_credentials& credentials_with_clients();
inline constexpr casty::net::nonce acceptor_nonce = {9, 8, 7};
inline constexpr std::uint64_t acceptor_received = 17;

}  // namespace releases
