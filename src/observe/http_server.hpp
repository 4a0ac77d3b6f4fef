/// @file
/// A small HTTP server that knows only GET and HEAD. Each connection carries one request.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "observe/http_message.hpp"
#include "observe/io_threads.hpp"

namespace casty::observe {

/// The functions must not throw.
struct http_handler {
  /// Chooses the threads for a request. Nothing: the reply is made at once.
  std::function<std::optional<lane>(const http_request&)> lane_of;
  std::function<http_response(const http_request&)> reply;
};

/// @thread  Constructed and destroyed by any thread except those of `threads`, which outlive it.
class http_server {
 public:
  static constexpr std::size_t connections_max = 16;
  static constexpr std::uint32_t request_bytes_max = 8192;
  static constexpr int timeout_seconds = 5;  // for a request and its reply

  /// @param host  An IP address.
  /// @throws  `casty::error` with unavailable.
  http_server(io_threads& threads, const std::string& host, std::uint16_t port,
              http_handler handler);
  http_server(const http_server&) = delete;
  http_server& operator=(const http_server&) = delete;
  ~http_server();

  [[nodiscard]] std::uint16_t port() const noexcept { return port_; }

 private:
  class listener;

  io_threads& threads_;
  std::shared_ptr<listener> listener_;
  std::uint16_t port_ = 0;
};

}  // namespace casty::observe
