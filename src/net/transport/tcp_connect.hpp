/// @file
/// Connects a TCP socket to one of several addresses of a node, as in RFC 8305 ("Happy Eyeballs").
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "net/transport/transport.hpp"

namespace casty::net {

/// IPv6 and IPv4 take turns. The first address decides which one begins, and the order within a
/// family remains.
[[nodiscard]] std::vector<std::string> alternate_families(std::vector<std::string> addresses);

/// Receives the socket, or an error.
using connected_socket =
    std::function<void(boost::asio::ip::tcp::socket socket, const boost::system::error_code&)>;

/// Tries the addresses one after the other, with alternating families. The next attempt begins when
/// one fails, or after 250 ms. The first address that accepts wins. A fourth attempt
/// replaces the second oldest, so that the preferred address survives a lost packet.
///
/// @param addresses  One or more numeric addresses.
[[nodiscard]] std::unique_ptr<operation> connect_to_any(boost::asio::io_context& context,
                                                        const std::vector<std::string>& addresses,
                                                        connected_socket done);

}  // namespace casty::net
