// A small HTTP server on Boost.Beast, which answers its open requests before its system terminates.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <thread>
#include <utility>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>

#include "casty/actor.hpp"

namespace asio = boost::asio;
namespace http = boost::beast::http;
using asio::ip::tcp;

using request = http::request<http::string_body>;
using response = http::response<http::string_body>;

// It has one thread. Terminate the actor system before the server ends.
class http_server {
 public:
  using handler = std::function<asio::awaitable<response>(const request&)>;

  http_server(const tcp::endpoint& address, handler respond)
      : acceptor_(io_, address),
        address_(acceptor_.local_endpoint()),
        respond_(std::move(respond)) {
    asio::co_spawn(io_, accept(), asio::detached);
    thread_ = std::thread([this] {
      const auto work = asio::make_work_guard(io_);
      io_.run();
    });
  }
  http_server(const http_server&) = delete;
  http_server& operator=(const http_server&) = delete;
  ~http_server() {
    io_.stop();
    thread_.join();
  }

  [[nodiscard]] const tcp::endpoint& address() const noexcept { return address_; }

  // part: draining
  // Each connection shares the hold, so the termination continues when the last one has closed.
  void close_and_drain(casty::termination_hold hold) {
    asio::post(io_, [this, hold = std::move(hold)]() mutable {
      *std::exchange(hold_, nullptr) = std::move(hold);
      acceptor_.close();
      asio::co_spawn(io_, close_idle_connections(), asio::detached);
    });
  }
  // end of part

 private:
  asio::awaitable<void> accept() {
    while (acceptor_.is_open()) {
      const std::shared_ptr<casty::termination_hold> hold = hold_;
      boost::system::error_code failed;
      tcp::socket socket =
          co_await acceptor_.async_accept(asio::redirect_error(asio::use_awaitable, failed));
      if (!failed) {
        asio::co_spawn(io_, serve(std::move(socket), hold), asio::detached);
      }
    }
  }

  // While the server drains, each reply tells the client that the connection ends.
  asio::awaitable<void> serve(tcp::socket socket,
                              [[maybe_unused]] std::shared_ptr<casty::termination_hold> hold) {
    boost::beast::flat_buffer buffer;
    boost::system::error_code failed;
    const auto token = [&] { return asio::redirect_error(asio::use_awaitable, failed); };
    for (bool keeps_alive = true; keeps_alive && !failed;) {
      request asked;
      idle_.insert(&socket);
      co_await http::async_read(socket, buffer, asked, token());
      idle_.erase(&socket);
      if (failed) {
        break;
      }
      response reply = co_await respond_(asked);
      keeps_alive = asked.keep_alive() && acceptor_.is_open();
      reply.keep_alive(keeps_alive);
      reply.prepare_payload();
      co_await http::async_write(socket, reply, token());
    }
  }

  // A request may be on its way, so an idle connection gets some time.
  asio::awaitable<void> close_idle_connections() {
    asio::steady_timer timer(io_, std::chrono::seconds(1));
    co_await timer.async_wait(asio::use_awaitable);
    for (tcp::socket* const each : idle_) {
      each->cancel();
    }
  }

  asio::io_context io_;
  tcp::acceptor acceptor_;
  tcp::endpoint address_;
  handler respond_;
  std::shared_ptr<casty::termination_hold> hold_ = std::make_shared<casty::termination_hold>();
  std::set<tcp::socket*> idle_;
  std::thread thread_;
};
