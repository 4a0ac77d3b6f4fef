/// @file
/// Samples of the node protocol, encoded by the library with which the program is linked.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "casty/core/error.hpp"
#include "net/peer/handshake.hpp"

namespace releases {

/// Bytes by the name of the sample, which has the form "kind/name".
using samples = std::map<std::string, std::string>;

/// The values of the samples never change, because node_protocol_4.txt contains their bytes.
[[nodiscard]] samples protocol_samples();
/// The additions of version 5, and of the levels 5 and 6. node_protocol_5.txt contains their bytes.
[[nodiscard]] samples protocol_5_samples();
/// The additions of version 6 and of level 7, in node_protocol_6.txt.
[[nodiscard]] samples protocol_6_samples();
/// The additions of version 7 and of level 8, in node_protocol_7.txt.
[[nodiscard]] samples protocol_7_samples();

/// The side that accepts the connection in the samples "handshake/...".
inline const casty::net::node_credentials& acceptor_credentials() {
  static const casty::net::node_credentials credentials{{"b:2", 0x0B0B}, "bank", "old secret"};
  return credentials;
}
/// The same in the samples "handshake/client_...".
[[nodiscard]] const casty::net::node_credentials& credentials_with_clients();
inline constexpr casty::net::nonce acceptor_nonce = {9, 8, 7};
inline constexpr std::uint64_t acceptor_received = 17;

/// An `opcode::failed` with a reason.
[[nodiscard]] std::string failure_sample(std::uint16_t version, casty::errc failure);

}  // namespace releases
