/// @file
/// Splits an address, HOST:PORT or [IPV6]:PORT, into its parts.
#pragma once

#include <string>

namespace casty::net {

struct host_and_port {
  std::string host = {};  ///< without brackets
  std::string port = {};
};

/// A host cannot begin with a dot, because OpenSSL would then accept the certificate of any host in
/// that domain.
///
/// @throws  `casty::error` with bad_argument if the address is not valid.
[[nodiscard]] host_and_port parts_of(const std::string& address);

/// The one spelling of an address: a name in lower case, an IPv6 address in its short form and in
/// brackets, and a port without leading zeros. Names are not resolved. A text that is not a valid
/// address is returned unchanged.
[[nodiscard]] std::string canonical_address(const std::string& address);
/// Whether two texts are spellings of one address.
[[nodiscard]] bool is_same_address(const std::string& one, const std::string& other);

/// Whether only programs on this machine can reach a listener at `host`: it is `localhost` or a
/// numeric loopback address. Other names are not resolved, and count as reachable by others.
[[nodiscard]] bool is_loopback(const std::string& host);

}  // namespace casty::net
