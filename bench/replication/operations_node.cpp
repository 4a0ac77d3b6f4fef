// One node with carts in a file and a gateway, or its client. See bench/operations.
//
//   bench_operations node FILE       prints its address and its port for HTTP
//   bench_operations client ADDRESS  reads lines "MESSAGE ID LINES", and prints the time of each
//   ask
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <iostream>
#include <stdexcept>
#include <string>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/http.hpp"
#include "casty/persistence.hpp"

struct Line {
  std::string product;
  std::int64_t cents;
};
using Lines = std::vector<Line>;

struct Show {
  casty::reply_to<Lines> reply_to;
  using access = casty::read_only;
};
struct Touch {
  casty::reply_to<std::uint64_t> reply_to;
};
struct TouchAndShow {
  casty::reply_to<Lines> reply_to;
};
struct Fill {
  Lines lines;
  casty::reply_to<std::uint64_t> reply_to;
};
struct Forget {
  casty::reply_to<bool> reply_to;
};
struct Cart : casty::protocol<Show, Touch, TouchAndShow, Fill, Forget> {};

struct Added {
  Line line;
};
struct Touched {};
struct CartEvent : casty::protocol<Added, Touched> {};

namespace {

constexpr casty::entity_type<Cart> carts("carts");

auto cart() {
  using context = casty::entity_context<Cart, CartEvent>;
  const auto events = casty::on_event<CartEvent>(
      [](Lines& lines, const Added& event) { lines.push_back(event.line); },
      [](Lines& /*lines*/, Touched /*event*/) {});
  const auto commands = casty::on_command<Cart>(
      [](const Lines& lines, const Show& /*m*/) { return lines; },
      [](context& ctx, const Lines& lines, const Touch& /*m*/) -> std::uint64_t {
        ctx.persist(Touched{});
        return lines.size();
      },
      [](context& ctx, const Lines& lines, const TouchAndShow& /*m*/) {
        ctx.persist(Touched{});
        return lines;
      },
      [](context& ctx, const Fill& m) -> std::uint64_t {
        for (const Line& line : m.lines) {
          ctx.persist(Added{line});
        }
        return m.lines.size();
      },
      [](context& ctx, const Forget& /*m*/) {
        ctx.erase();
        return true;
      });
  return casty::behaviors::entity(Lines(), events, commands);
}

int serve(const std::string& file) {
  casty::cluster_options options{.log = casty::log_level::error, .storage = "sqlite:" + file};
  options.clients_may_erase = true;
  casty::clustered_actor_system node(options);
  node.host(carts, cart());
  casty::http_gateway api(node);
  api.expose<Show, Touch, TouchAndShow, Fill, Forget>(carts);
  std::cout << node.address() << ' ' << api.port() << '\n' << std::flush;
  return node.run_until_signal() ? 0 : 1;
}

// Returns the number of lines in the reply, or that the cart has or had.
std::size_t ask(casty::cluster_client& client, const std::string& message, const std::string& id,
                const Lines& lines) {
  if (message == "Show") {
    return client.ask<Show>(carts[id]).get().size();
  }
  if (message == "Touch") {
    return client.ask<Touch>(carts[id]).get();
  }
  if (message == "TouchAndShow") {
    return client.ask<TouchAndShow>(carts[id]).get().size();
  }
  if (message == "Fill") {
    return client.ask<Fill>(carts[id], lines).get();
  }
  return client.erase(carts[id]).get() ? lines.size() : 0;
}

int time_asks(const std::string& address) {
  casty::cluster_client client({.seed_nodes = {address}, .log = casty::log_level::error});
  std::string message;
  std::string id;
  for (std::size_t count = 0; std::cin >> message >> id >> count;) {
    const Lines lines(count, {.product = "a product of the shop", .cents = 1999});
    const auto began = std::chrono::steady_clock::now();
    if (ask(client, message, id, lines) != count) {
      throw std::runtime_error("the reply to " + message + " is wrong");
    }
    const std::chrono::nanoseconds spent = std::chrono::steady_clock::now() - began;
    std::cout << spent.count() << '\n' << std::flush;
  }
  return 0;
}

}  // namespace

int main(int count, char** words) try {
  if (count != 3) {
    return 2;
  }
  return std::string(words[1]) == "node" ? serve(words[2]) : time_asks(words[2]);
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
