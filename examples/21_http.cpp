// An HTTP server with actors and Boost.Beast, for 400 clients at once without a blocked thread.
// Its system terminates while their last requests are open, and all are answered.
//
// Write such a server for plain actors, or for routes of your own design. For entities,
// casty::http_gateway already serves JSON, GET and server-sent events: see shop/main.cpp.
#include <cstdio>
#include <future>
#include <latch>
#include <string>

#include "casty/actor.hpp"
#include "casty/asio.hpp"
#include "http_server.hpp"

namespace behaviors = casty::behaviors;

struct GetPrice {
  std::string item;
  casty::reply_to<std::string> reply_to;
};

// Finding a price takes 200 ms. Meanwhile the actor waits, but its thread does not.
casty::behavior<GetPrice> price_finder() {
  return behaviors::receive<GetPrice>(
      [](casty::actor_context<GetPrice>& ctx, const GetPrice& m) -> casty::task<std::string> {
        co_await ctx.sleep(casty::duration::milliseconds(200));
        co_return m.item + " costs " + std::to_string(m.item.size());
      });
}

// part: a request
// Each request has its own actor, so that no client waits for another.
asio::awaitable<response> price_of(casty::actor_system& system, std::string item) {
  const auto prices = system.spawn(price_finder());
  const auto price =
      co_await casty::async_wait(system.ask<GetPrice>(prices, item), asio::use_awaitable);
  system.stop(prices);

  response reply;
  reply.result(price ? http::status::ok : http::status::service_unavailable);
  reply.body() = price ? *price : std::string(to_string(price.error()));
  co_return reply;
}
// end of part

// Requests two prices over one connection, one after the other.
asio::awaitable<void> buy(tcp::endpoint server, int& replies) {
  tcp::socket socket(co_await asio::this_coro::executor);
  co_await socket.async_connect(server, asio::use_awaitable);
  boost::beast::flat_buffer buffer;
  for (const bool is_last : {false, true}) {
    request asked(http::verb::get, is_last ? "/tea" : "/coffee", 11);
    asked.keep_alive(!is_last);
    co_await http::async_write(socket, asked, asio::use_awaitable);
    response reply;
    co_await http::async_read(socket, buffer, reply, asio::use_awaitable);
    replies += reply.body() == (is_last ? "tea costs 3" : "coffee costs 6") ? 1 : 0;
  }
}

int main() {
  constexpr int clients = 400;
  casty::actor_system system({.name = "shop", .workers = 2});
  std::latch requests(2 * clients);
  http_server server({asio::ip::address_v4::loopback(), 0}, [&](const request& asked) {
    requests.count_down();
    return price_of(system, std::string(asked.target().substr(1)));
  });
  // part: the hook
  const auto hook = system.before_termination(
      "http", [&](casty::termination_hold hold) { server.close_and_drain(std::move(hold)); });
  // end of part

  int replies = 0;
  asio::io_context io;
  for (int client = 0; client < clients; ++client) {
    asio::co_spawn(io, buy(server.address(), replies), asio::detached);
  }
  auto buying = std::async(std::launch::async, [&] { io.run(); });
  requests.wait();
  system.terminate();  // a real server calls run_until_signal()
  buying.get();
  std::printf("%d clients, %d prices\n", clients, replies);
}
// 400 clients, 800 prices
