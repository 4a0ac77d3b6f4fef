/// A thread that runs a transport, and the number of a node's incarnation.
#pragma once

#include <cstdint>
#include <thread>

#include "net/transport/tcp.hpp"
#include "runtime/services/thread_name.hpp"

namespace casty::net {

/// A number greater than those of all earlier incarnations of a node: the wall clock in
/// microseconds.
[[nodiscard]] std::uint64_t new_incarnation();

/// Runs a transport until this object is destroyed.
class network_thread {
 public:
  explicit network_thread(tcp_transport& transport)
      : transport_(transport), thread_([this] {
          detail::name_this_thread("casty-network");
          transport_.run();
        }) {}
  network_thread(const network_thread&) = delete;
  network_thread& operator=(const network_thread&) = delete;
  ~network_thread() {
    transport_.stop();
    thread_.join();
  }

 private:
  tcp_transport& transport_;
  std::thread thread_;
};

}  // namespace casty::net
