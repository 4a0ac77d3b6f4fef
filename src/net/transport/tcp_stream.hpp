/// @file
/// A stream over a TCP socket. All streams of a transport share the time of one thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <boost/asio/ip/tcp.hpp>

#include "net/transport/event_loop.hpp"
#include "net/transport/stranger_throttle.hpp"
#include "net/transport/transport.hpp"

namespace casty::net {

/// The state that all streams of a transport share.
struct stream_group {
  event_loop& loop;
  stranger_throttle strangers;
  std::uint64_t short_reads = 0;  ///< reads that have emptied the socket of an authenticated peer
};

/// @param source  See `stream::source`.
[[nodiscard]] std::unique_ptr<stream> make_tcp_stream(stream_group& group,
                                                      boost::asio::ip::tcp::socket socket,
                                                      std::string source);

}  // namespace casty::net
