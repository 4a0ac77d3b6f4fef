/// @file
/// The HTTP server of gateways and observers. It accepts and limits connections, and speaks
/// HTTP/1.0 and 1.1. Its service gives the requests their meaning.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "casty/runtime/platform.hpp"
#include "observe/http_budget.hpp"
#include "observe/http_message.hpp"
#include "observe/io_threads.hpp"

namespace casty::observe {

struct http_server_options {
  std::string name;  // for errors: "gateway" or "observer"
  std::string host;  // an IP address
  std::uint16_t port = 0;
  std::size_t connections_max = 0;
  std::uint64_t body_bytes_max = 0;
  std::int64_t timeout_seconds = 0;  // to read a request, or to write a response or an event
  /// Makes the server dependable for health checks. A connection carries one request, and the
  /// timeout covers its whole life. A new caller displaces a silent one at once. The header Host is
  /// optional, because some load balancers omit it.
  bool serves_probes = false;
  std::string_view content_type;        // the default below the status 400
  std::string_view error_content_type;  // the default from 400 on
  std::string_view headers = {};        // lines for each response
  std::string caller_header = {};       // the header for `request_head::callers`, if any
};

/// An error that the server itself has found.
struct http_refusal {
  unsigned status;
  std::string_view code;
  std::string detail;
  bool may_be_applied = false;
};

/// The response will follow through the responder, or `http_server::respond`.
struct deferred_response {};
/// The response is a stream of server-sent events, which the service pushes to the responder.
struct streamed_response {};
using http_result = std::variant<deferred_response, streamed_response, http_response>;

/// A connection has one request at a time. An exception closes it.
///
/// @thread  That of the server.
class http_service {
 public:
  virtual ~http_service() = default;

  /// Checks a request before its body is read. A response ends the request.
  [[nodiscard]] virtual std::optional<http_response> admit(std::uint64_t connection,
                                                           const request_head& head) = 0;
  /// Handles an admitted request. The budget no longer counts `body`.
  [[nodiscard]] virtual http_result serve(const request_head& head, std::string_view body,
                                          const http_responder& responder) = 0;
  [[nodiscard]] virtual http_response explain(const http_refusal& refusal) const = 0;

  virtual void on_open(std::uint64_t /*connection*/) {}
  virtual void on_close(std::uint64_t /*connection*/) {}
  virtual void on_response(unsigned /*status*/) {}
  /// A caller was refused at the limit of connections.
  virtual void on_full() {}
};

class http_listener;

/// @thread  That of the sockets, unless stated otherwise.
class http_server {
 public:
  /// Binds the port. From any other thread.
  ///
  /// @param threads  Outlives the server, like `time`.
  /// @throws  `casty::error` with unavailable.
  http_server(io_threads& threads, const clock& time, const http_server_options& options);
  http_server(const http_server&) = delete;
  http_server& operator=(const http_server&) = delete;
  /// Stops without a delay. From any other thread.
  ~http_server();

  /// Begins to accept connections. From any other thread.
  void start(std::shared_ptr<http_service> service);
  /// Drains for up to `timeout`, closes all connections, and releases the service. From any other
  /// thread.
  void stop(duration timeout);
  /// From any thread.
  [[nodiscard]] std::uint16_t port() const noexcept;
  /// A responder without a request, for `post`. From any thread.
  [[nodiscard]] http_responder poster() const;

  [[nodiscard]] http_budget& budget() noexcept;
  /// Like `http_responder::respond`, without a change of threads.
  void respond(std::uint64_t connection, const http_response& response);
  void close(std::uint64_t connection);
  /// Closes the port, ends the streams, and releases `hold` when the last connection has ended.
  ///
  /// @param linger_max  For up to this time, the port stays open while requests keep arriving.
  void drain(duration linger_max, std::shared_ptr<void> hold);

 private:
  io_threads& threads_;
  std::shared_ptr<http_listener> listener_;
  bool is_stopped_ = false;
};

}  // namespace casty::observe
