/// @file
/// The identity of a node, and the credentials that all nodes of a cluster share.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace casty::net {

/// One incarnation of a node. After a restart, the node has the same address and another
/// incarnation.
struct node_identity {
  std::string address = {};  ///< HOST:PORT, for other nodes
  std::uint64_t incarnation = 0;

  friend bool operator==(const node_identity&, const node_identity&) = default;
};

/// A client does not listen, so its address is only a name. A peer with such an address proves the
/// credentials of a client, and any other peer those of a member.
inline constexpr std::string_view client_address_suffix = ".client:0";
[[nodiscard]] inline bool is_client_address(std::string_view address) noexcept {
  return address.ends_with(client_address_suffix);
}

/// The purpose of a connection. Messages of one lane do not wait for those of another.
enum class lane : std::uint8_t { control, user, bulk };
inline constexpr unsigned lanes = 3;

/// The data of a node for its handshakes.
struct node_credentials {
  node_identity self = {};
  std::string cluster = {};
  /// Must be the same on both sides. Empty: no authentication.
  std::string secret = {};
  /// Also accepted and proven, so that nodes can change their secret one after the other. Empty:
  /// none.
  std::string previous_secret = {};
  /// Take the place of both secrets if the peer is a client.
  std::string client_secret = {};
  std::string previous_client_secret = {};
};

}  // namespace casty::net
