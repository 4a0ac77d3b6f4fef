// A command-line client of the shop. It follows its order until that is paid, declined or expired.
#include <charconv>
#include <iostream>
#include <optional>
#include <stdexcept>
#include <vector>

#include "protocols.hpp"

namespace {

using namespace shop;
using namespace std::chrono_literals;

constexpr const char* usage = R"(usage: shop_client HOST:PORT top-up WALLET CENTS
       shop_client HOST:PORT place ORDER CENTS SECONDS
       shop_client HOST:PORT pay ORDER WALLET
       shop_client HOST:PORT follow ORDER)";

struct AwaitEnd {
  casty::reply_to<bool> reply_to;
};
struct Follower : casty::protocol<AwaitEnd, OrderChanged, casty::messages_missed> {};

// A topic has no history, so the follower reads the status at its start, and after each gap. It
// also does so every 5 s, because a node may die between the commit and the publication.
casty::behavior<Follower> follower(const casty::entity_ref<Order>& order,
                                   Status shown = Status::none,
                                   const std::optional<AwaitEnd>& waiting = {}) {
  using context = casty::actor_context<Follower>;
  return behaviors::receive<Follower>(
      [=](context& ctx, const AwaitEnd& m) {
        ctx.self().tell(casty::messages_missed{});
        ctx.timers().every("read", casty::messages_missed{}, 5s);
        return follower(order, shown, m);
      },
      [=](context& ctx, const casty::messages_missed&) {
        ctx.pipe_to_self(ctx.ask<GetStatus>(order), [=](casty::result<Status> status) {
          return OrderChanged{order.id(), status ? *status : Status::none};
        });
        return behaviors::same;
      },
      [=](const OrderChanged& m) -> casty::behavior<Follower> {
        if (!waiting || m.status <= shown) {
          return behaviors::same;
        }
        std::cout << m.order << ": " << status_names.at(static_cast<std::size_t>(m.status)) << '\n'
                  << std::flush;
        if (m.status >= Status::paid) {
          waiting->reply_to.tell(true);
        }
        return follower(order, m.status, waiting);
      });
}

std::uint32_t number_in(const std::string& text) {
  std::uint32_t number = 0;
  const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (failure != std::errc() || end != text.data() + text.size()) {
    throw std::runtime_error("'" + text + "' is not a whole number from 0 to 4294967295");
  }
  return number;
}

void run(const std::vector<std::string>& words) {
  const auto is = [&](const char* verb, std::size_t size) {
    return words.size() == size && words[1] == verb;
  };
  if (!is("top-up", 4) && !is("place", 5) && !is("pay", 4) && !is("follow", 3)) {
    throw std::runtime_error(usage);
  }
  const std::string& address = words[0];
  const std::string& id = words[2];

  // part: a client
  casty::cluster_client client({.seed_nodes = {address}, .label = "shop_client"});
  if (is("top-up", 4)) {
    const auto wallet = client.sharded<Wallet>("wallets").get()[id];
    const Cents balance = client.ask<TopUp>(wallet.exactly_once(), number_in(words[3])).get();
    std::cout << "balance: " << balance << '\n';
    return;
  }
  // end of part

  const auto order = client.sharded(orders).get()[id];
  if (is("place", 5)) {
    const std::chrono::seconds valid_for(number_in(words[4]));
    if (!client.ask<Place>(order.exactly_once(), number_in(words[3]), valid_for).get()) {
      throw std::runtime_error("the order '" + id + "' exists already");
    }
  } else if (is("pay", 4) && !client.ask<Pay>(order.exactly_once(), words[3]).get()) {
    throw std::runtime_error("the order '" + id + "' is not open");
  }

  // part: following an order
  const auto printer = client.spawn(follower(order));
  client.distributed().get().topic<OrderChanged>(id).subscribe(printer).get();
  // end of part
  client.ask<AwaitEnd>(printer).within(casty::duration::max()).get();
}

}  // namespace

int main(int count, char** words) try {
  run({words + 1, words + count});
  return 0;
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
