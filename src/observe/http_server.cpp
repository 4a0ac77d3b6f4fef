#include "observe/http_server.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>
#include <vector>

#include <fcntl.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/status.hpp>

#include "casty/core/error.hpp"
#include "observe/access.hpp"

namespace casty::observe {

namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using asio::ip::tcp;
using boost::system::error_code;

std::string head_of(const http_response& response) {
  std::string text = "HTTP/1.1 " + std::to_string(response.status) + ' ';
  text += std::string(http::obsolete_reason(http::int_to_status(response.status)));
  text += "\r\nContent-Type: ";
  text += response.content_type.empty() ? "text/plain; charset=utf-8" : response.content_type;
  text += "\r\nContent-Length: " + std::to_string(response.body.size());
  text += response.status == 401 ? "\r\nWWW-Authenticate: Bearer" : "";
  text += response.status == 405 ? "\r\nAllow: GET, HEAD" : "";
  text +=
      "\r\nConnection: close\r\nCache-Control: no-store\r\nX-Content-Type-Options: nosniff"
      "\r\nContent-Security-Policy: default-src 'self'; frame-ancestors 'none'"
      "\r\nReferrer-Policy: no-referrer\r\n\r\n";
  return text;
}

http_request request_of(const http::request_header<>& header) {
  return with_relative_target({std::string(header.target()), std::string(header[http::field::host]),
                               std::string(header[http::field::authorization])});
}

// A child process must not keep the port.
template <class Socket>
void close_on_exec(Socket& socket) noexcept {
  ::fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC);
}

// Exists until its last callback has run.
class exchange : public std::enable_shared_from_this<exchange> {
 public:
  exchange(tcp::socket accepted, io_threads& threads, std::shared_ptr<const http_handler> handler)
      : socket_(std::move(accepted)),
        deadline_(socket_.get_executor()),
        threads_(threads),
        handler_(std::move(handler)) {}

  void begin() {
    deadline_.expires_after(std::chrono::seconds(http_server::timeout_seconds));
    deadline_.async_wait([weak = weak_from_this()](const error_code& cancelled) {
      if (const auto self = weak.lock(); self != nullptr && !cancelled) {
        self->close();
      }
    });
    parser_.header_limit(http_server::request_bytes_max);
    http::async_read_header(
        socket_, input_, parser_,
        [self = shared_from_this()](const error_code& failed, std::size_t bytes) {
          self->take_request(failed, bytes);
        });
  }
  void close() noexcept {
    error_code ignored;
    ignored = socket_.close(ignored);
  }
  [[nodiscard]] bool waits_for_client() const noexcept { return !is_replying_; }

 private:
  void take_request(const error_code& failed, std::size_t bytes) {
    is_replying_ = true;
    if (failed == http::error::header_limit || failed == http::error::buffer_overflow ||
        bytes > http_server::request_bytes_max) {
      send({431, "a request may have at most 8 KiB\n"});
    } else if (failed && failed != http::error::body_limit) {
      send({400, "the request is not valid HTTP\n"});
    } else if (parser_.get().method() != http::verb::get && !is_head()) {
      send({405, "this server only knows GET and HEAD\n"});
    } else if (!parser_.is_done()) {
      send({413, "a request cannot have a body\n"});
    } else {
      reply_to(request_of(parser_.get()));
    }
  }

  [[nodiscard]] bool is_head() const { return parser_.get().method() == http::verb::head; }

  void reply_to(const http_request& request) {
    const std::optional<lane> chosen = handler_->lane_of(request);
    if (!chosen) {
      send(handler_->reply(request));
      return;
    }
    threads_.offload(
        *chosen,
        [self = shared_from_this(), request] { self->response_ = self->handler_->reply(request); },
        [self = shared_from_this()] { self->send(self->response_); });
  }

  void send(const http_response& response) {
    output_ = head_of(response) + (is_head() ? "" : response.body);
    asio::async_write(socket_, asio::buffer(output_),
                      [self = shared_from_this()](error_code failed, std::size_t /*bytes*/) {
                        failed = self->socket_.shutdown(tcp::socket::shutdown_send, failed);
                        self->is_replying_ = false;
                        self->await_close();
                      });
  }

  // Closing with unread input would reset the connection, and the client might lose the reply.
  void await_close() {
    socket_.async_read_some(asio::buffer(ignored_input_),
                            [self = shared_from_this()](const error_code& failed, std::size_t) {
                              if (!failed) {
                                self->await_close();
                              }
                            });
  }

  tcp::socket socket_;
  asio::steady_timer deadline_;
  io_threads& threads_;
  std::shared_ptr<const http_handler> handler_;
  boost::beast::flat_buffer input_{std::size_t{2} * http_server::request_bytes_max};
  http::request_parser<http::empty_body> parser_;
  http_response response_;
  std::string output_;
  std::array<char, 4096> ignored_input_ = {};
  bool is_replying_ = false;
};

// The reply fits into the buffer of a new socket, so this does not wait.
void refuse_connection(tcp::socket& socket) {
  error_code ignored;
  std::array<char, http_server::request_bytes_max> input = {};
  ignored = socket.non_blocking(true, ignored);
  const http_response refusal{503, "16 requests are in progress already\n"};
  socket.write_some(asio::buffer(head_of(refusal) + refusal.body), ignored);
  ignored = socket.shutdown(tcp::socket::shutdown_send, ignored);
  socket.read_some(asio::buffer(input), ignored);
}

}  // namespace

class http_server::listener : public std::enable_shared_from_this<listener> {
 public:
  listener(io_threads& threads, const tcp::endpoint& place, http_handler handler)
      : threads_(threads),
        acceptor_(threads.sockets(), place),
        pause_(threads.sockets()),
        handler_(std::make_shared<const http_handler>(std::move(handler))) {
    close_on_exec(acceptor_);
  }

  [[nodiscard]] std::uint16_t port() const { return acceptor_.local_endpoint().port(); }

  void accept() {
    acceptor_.async_accept([self = shared_from_this()](const error_code& failed, tcp::socket made) {
      if (!self->acceptor_.is_open()) {
        return;
      }
      if (!failed) {
        self->serve(std::move(made));
        self->accept();
        return;
      }
      self->pause_.expires_after(std::chrono::milliseconds(100));  // no file descriptor is left
      self->pause_.async_wait([self](const error_code& /*cancelled*/) { self->accept(); });
    });
  }

  void close() noexcept {
    error_code ignored;
    ignored = acceptor_.close(ignored);
    for (const std::weak_ptr<exchange>& each : exchanges_) {
      if (const auto open = each.lock()) {
        open->close();
      }
    }
  }

 private:
  // Silent clients must not keep a health check out, so the oldest one has to go.
  bool make_room() {
    const auto silent = std::ranges::find_if(exchanges_, [](const auto& each) {
      const auto open = each.lock();
      return open != nullptr && open->waits_for_client();
    });
    if (silent == exchanges_.end()) {
      return false;
    }
    silent->lock()->close();
    exchanges_.erase(silent);
    return true;
  }

  void serve(tcp::socket socket) {
    close_on_exec(socket);
    std::erase_if(exchanges_, [](const auto& each) { return each.expired(); });
    if (exchanges_.size() >= connections_max && !make_room()) {
      refuse_connection(socket);
      return;
    }
    const auto begun = std::make_shared<exchange>(std::move(socket), threads_, handler_);
    exchanges_.push_back(begun);
    begun->begin();
  }

  io_threads& threads_;
  tcp::acceptor acceptor_;
  asio::steady_timer pause_;
  std::shared_ptr<const http_handler> handler_;
  std::vector<std::weak_ptr<exchange>> exchanges_;
};

http_server::http_server(io_threads& threads, const std::string& host, std::uint16_t port,
                         http_handler handler)
    : threads_(threads) {
  try {
    listener_ = std::make_shared<listener>(
        threads, tcp::endpoint(asio::ip::make_address(host), port), std::move(handler));
    port_ = listener_->port();
  } catch (const boost::system::system_error& failed) {
    throw error(errc::unavailable, "the observer cannot listen at port " + std::to_string(port) +
                                       " of " + host + ": " + failed.code().message());
  }
  threads_.run_and_wait([this] { listener_->accept(); });
}

http_server::~http_server() {
  threads_.run_and_wait([this] { listener_->close(); });
}

}  // namespace casty::observe
