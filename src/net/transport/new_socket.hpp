/// @file
/// Sockets that child processes do not inherit. With Asio's own `open` and `accept`, a child that
/// another thread starts at the same moment could inherit the socket, and keep the port after the
/// end of this process.
#pragma once

#include <cerrno>

#include <sys/socket.h>
#include <unistd.h>

#include <boost/asio/ip/tcp.hpp>

namespace casty::net {

/// @param made  From `socket` or `accept4` with SOCK_CLOEXEC; below 0: `errno` has the reason.
template <class Socket>
void assign_new(Socket& socket, const boost::asio::ip::tcp& protocol, int made,
                boost::system::error_code& failed) {
  if (made < 0) {
    failed.assign(errno, boost::system::system_category());
    return;
  }
  socket.assign(protocol, made, failed);
  if (failed) {
    ::close(made);
  }
}

template <class Socket>
void open_socket(Socket& socket, const boost::asio::ip::tcp& protocol,
                 boost::system::error_code& failed) {
  assign_new(socket, protocol,
             ::socket(protocol.family(), SOCK_STREAM | SOCK_CLOEXEC, protocol.protocol()), failed);
}

}  // namespace casty::net
