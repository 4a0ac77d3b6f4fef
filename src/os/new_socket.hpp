/// @file
/// Sockets that child processes do not inherit. With Asio's own `open` and `accept`, a child that
/// another thread starts could inherit the socket, and keep the port after the end of this process.
#pragma once

#include <cerrno>
#include <utility>

#include <boost/asio/error.hpp>
#include <boost/system/system_error.hpp>

#include "os/descriptor.hpp"
#include "os/sockets.hpp"

namespace casty::os {

/// The reason why the last function has returned an empty descriptor.
[[nodiscard]] inline boost::system::error_code last_socket_error() noexcept {
  return {errno, boost::system::system_category()};
}

/// @param made  Empty if `errno` has the reason.
template <class Socket>
void assign_new(Socket& socket, const typename Socket::protocol_type& protocol, descriptor made,
                boost::system::error_code& failed) {
  if (!made) {
    failed = last_socket_error();
    return;
  }
  failed = socket.assign(protocol, made.number(), failed);
  if (!failed) {
    (void)made.release();
  }
}

/// Opens a socket or an acceptor of Asio.
template <class Socket>
void open_socket(Socket& socket, const typename Socket::protocol_type& protocol,
                 boost::system::error_code& failed) {
  os::assign_new(socket, protocol, new_stream_socket(protocol.family(), protocol.protocol()),
                 failed);
}

/// Opens a TCP acceptor that does not block, because a caller may be gone before it is accepted.
///
/// @throws  `boost::system::system_error`
template <class Acceptor>
void listen_at(Acceptor& acceptor, const typename Acceptor::endpoint_type& local) {
  boost::system::error_code failed;
  os::open_socket(acceptor, local.protocol(), failed);
  if (failed) {
    throw boost::system::system_error(failed);
  }
  acceptor.non_blocking(true);
  acceptor.set_option(typename Acceptor::reuse_address(true));
  acceptor.bind(local);
  acceptor.listen();
}

/// True if a failed accept means only that no caller waits any more. After other errors, such as a
/// lack of descriptors, the next attempt needs a pause.
[[nodiscard]] inline bool has_no_caller(const boost::system::error_code& failed) noexcept {
  return failed == boost::asio::error::would_block ||
         failed == boost::asio::error::connection_aborted;
}

}  // namespace casty::os
