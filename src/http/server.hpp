/// @file
/// Connects the dispatcher of a gateway to an HTTP server, which has its own thread.
#pragma once

#include <cstdint>

#include "http/dispatcher.hpp"
#include "observe/http_server.hpp"

namespace casty::http {

/// @thread  Any.
class server {
 public:
  /// @param requests  Outlives the server.
  /// @throws  Like `http_gateway`.
  server(actor_system& system, dispatcher& requests, const http_options& options);
  /// Waits for up to 5 s until the open requests are answered.
  ~server();

  [[nodiscard]] std::uint16_t port() const noexcept;

 private:
  observe::io_threads threads_;
  observe::http_server listener_;
  termination_hook hook_;
};

}  // namespace casty::http
