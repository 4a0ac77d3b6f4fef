/// @file
/// One connection of an HTTP server: it reads a request, awaits the service, writes the response,
/// and begins again. A stream of events is its last response.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include "observe/http_server.hpp"

namespace casty::observe {

using tcp_socket =
    boost::asio::basic_stream_socket<boost::asio::ip::tcp, boost::asio::io_context::executor_type>;

inline constexpr std::int64_t ticks_a_second = 4;

/// The state that the connections of a server share.
///
/// @thread  That of the server.
class connection_host {
 public:
  /// In this order. From `lingering` on, each response closes its connection.
  enum class stage : std::uint8_t { serving, lingering, draining, stopped };

  /// The connection is closed.
  virtual void forget(std::uint64_t connection) = 0;

  http_server_options options;
  http_budget budget;
  std::shared_ptr<http_service> service;  // not null while a connection is open
  std::string date;                       // of the last tick
  std::int64_t tick = 0;
  std::int64_t quiet_at = 0;  // the tick one second after the last request
  stage state = stage::serving;

 protected:
  ~connection_host() = default;
};

/// Its operations keep it alive. Each call may close it, so the caller holds a reference.
class http_connection : public std::enable_shared_from_this<http_connection> {
 public:
  http_connection(std::shared_ptr<connection_host> host, http_responder responder,
                  tcp_socket socket);

  /// Runs a step unless the connection is closed. An exception closes it, and is rethrown.
  template <class Step>
  void run(const Step& step) {
    try {
      if (phase_ != phase::closed) {
        step();
      }
    } catch (...) {
      close();
      throw;
    }
  }

  void begin_request();
  /// Takes a deferred response, or the end of a stream.
  void take(const http_response& response);
  void push(stream_event event);
  /// Ends a stream after its waiting event. Other connections are not affected.
  void end_stream();
  /// The ticks for which it has waited for its caller; -1 if a new caller may not displace it.
  [[nodiscard]] std::int64_t silent_ticks() const noexcept;
  /// Ends a wait that has taken too long, and sends heartbeats.
  void check_time();
  /// It awaits the service, and its caller has closed the connection.
  [[nodiscard]] bool is_abandoned();
  void close();

 private:
  enum class phase : std::uint8_t {
    idle,
    reading,
    serving,
    writing,
    awaiting_event,
    writing_event,
    closing,
    closed
  };

  struct stream_state {
    bool is_chunked = false;
    bool is_ending = false;
    stream_event writing = {};
    stream_event newest = {};
  };

  void enter(phase next) noexcept;
  [[nodiscard]] std::int64_t ticks_allowed() const noexcept;
  [[nodiscard]] bool is_head() const;
  void read_more();
  [[nodiscard]] bool skip_empty_lines();
  void parse();
  [[nodiscard]] bool admit_head();
  void serve();
  void refuse(const http_refusal& refusal);
  void respond(const http_response& response);
  void write_response(const http_response& response);
  template <class Buffers>
  void write(const Buffers& buffers, void (http_connection::*next)());
  void end_response();
  void begin_stream();
  void write_event(std::string_view text);
  void continue_stream();
  void end_output();
  void await_close();

  std::shared_ptr<connection_host> host_;
  http_responder responder_;
  tcp_socket socket_;
  boost::beast::flat_buffer input_;
  std::optional<boost::beast::http::request_parser<boost::beast::http::string_body>> parser_;
  request_head head_;
  std::string output_;
  http_budget::share memory_;  // of the body that is being read or written
  stream_state stream_;
  std::size_t head_bytes_ = 0;
  std::int64_t since_;  // the tick at which the timeout began
  phase phase_ = phase::idle;
  bool keeps_alive_ = false;
};

/// For a caller beyond the limit of connections. It does not wait.
void refuse_connection(const connection_host& host, tcp_socket socket);

}  // namespace casty::observe
