/// @file
/// One connection of the gateway: it reads a request, awaits its ask, writes the response, and
/// begins again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include "http/dispatcher.hpp"

namespace casty::http {

using tcp_socket =
    boost::asio::basic_stream_socket<boost::asio::ip::tcp, boost::asio::io_context::executor_type>;

inline constexpr std::uint32_t head_bytes_max = 8192;
inline constexpr std::size_t body_bytes_max = std::size_t{1} << 20U;
inline constexpr std::size_t held_bytes_max = std::size_t{64} << 20U;
/// Smaller bodies do not count in `held_bytes_max`, so large ones cannot keep them out.
inline constexpr std::size_t small_body_bytes = 16'384;
inline constexpr std::int64_t ticks_a_second = 4;

/// What the connections of a gateway share.
///
/// @thread  That of the gateway.
class connection_host {
 public:
  virtual void count(unsigned status) = 0;
  /// The connection is closed, and awaits no ask.
  virtual void forget(std::uint64_t connection) = 0;

  dispatcher* requests = nullptr;
  std::shared_ptr<detail::http_outcomes> outcomes;
  std::int64_t tick = 0;
  std::size_t held_bytes = 0;
  bool is_draining = false;

 protected:
  ~connection_host() = default;
};

/// Its operations keep it alive.
class connection : public std::enable_shared_from_this<connection> {
 public:
  connection(connection_host& host, std::uint64_t number, tcp_socket socket);

  void begin_request();
  void take(const ask_outcome& outcome);
  /// The ticks for which it has waited for its caller; 0 while it awaits an ask.
  [[nodiscard]] std::int64_t waited() const noexcept;
  /// Ends a wait that has taken too long.
  void check_time();
  /// It awaits an ask, and its caller has closed the connection.
  [[nodiscard]] bool is_abandoned();
  void close();

 private:
  enum class phase : std::uint8_t { idle, reading, asking, writing, closing, closed };

  void enter(phase next) noexcept;
  void read_more();
  void parse();
  [[nodiscard]] bool admit_head();
  /// Replaces the bytes that it holds. False if the gateway has no room.
  [[nodiscard]] bool hold(std::size_t bytes) noexcept;
  void ask();
  void respond(const response& given);
  void write(void (connection::*next)());
  void end_response();
  void await_close();

  connection_host& host_;
  std::uint64_t number_;
  tcp_socket socket_;
  boost::beast::flat_buffer input_;
  std::optional<boost::beast::http::request_parser<boost::beast::http::string_body>> parser_;
  std::optional<admitted_request> request_;
  std::string output_;
  std::size_t head_bytes_ = 0;
  std::size_t held_bytes_ = 0;
  std::int64_t since_ = 0;  // the tick at which the phase began
  phase phase_ = phase::idle;
  bool keeps_alive_ = false;
};

/// For a caller beyond the limit of connections. It does not wait.
void refuse_connection(tcp_socket socket);

}  // namespace casty::http
