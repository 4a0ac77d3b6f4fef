/// @file
/// The thread of a gateway: it accepts connections, limits them, and ends them in order.
#pragma once

#include <cstdint>
#include <memory>

#include "http/dispatcher.hpp"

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
  class loop;

  std::shared_ptr<loop> loop_;
  termination_hook hook_;
};

}  // namespace casty::http
