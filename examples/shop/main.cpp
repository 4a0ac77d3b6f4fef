// Three processes run the shop, and one is killed during two payments. Each order is paid, declined
// or expires exactly once. Then a customer is erased.
#include <array>
#include <iostream>
#include <thread>

#include "../three_processes.hpp"
#include "shop.hpp"

namespace shop {
namespace {

using namespace std::chrono_literals;

struct Shop {
  casty::sharded_ref<Order> orders;
  casty::sharded_ref<Wallet> wallets;
  casty::sharded_ref<List> lists;
};

// Each node has a copy of all events. With `sqlite_journal`, they also survive the end of all
// nodes.
Shop open_shop(casty::clustered_actor_system& node) {
  // part: the types
  const casty::journal journal = casty::in_memory_journal();
  const auto sharded = [journal](auto* entity) {
    return behaviors::sharded([=](const std::string& id) { return entity(id, journal); },
                              {.journal = journal, .replication = {.replicas = 2}});
  };
  return {node.spawn(sharded(order), orders), node.spawn(sharded(wallet), wallets),
          node.spawn(sharded(list), lists)};
  // end of part
}

// A list follows its orders after a moment.
void await_open_orders(casty::actor_system& node, const Shop& shop, const Ids& expected) {
  for (int reads = 0;
       node.ask<GetOrders>(shop.lists["open"].exactly_once(60s)).get() != expected;) {
    if (++reads == 600) {
      throw casty::error(casty::errc::timeout, "the list has other orders");
    }
    std::this_thread::sleep_for(100ms);
  }
  std::cout << "open orders: " << expected.size() << '\n';
}

void run(casty::clustered_actor_system& node, pid_t other_process) {
  const Shop shop = open_shop(node);
  const auto order = [&](const char* id) { return shop.orders[id].exactly_once(60s); };
  const auto customer = shop.wallets["4711"].exactly_once(60s);

  node.ask<TopUp>(customer, 5'000).get();
  node.ask<Place>(order("book"), 2'000, 1h).get();
  node.ask<Place>(order("piano"), 900'000, 1h).get();
  node.ask<Place>(order("lamp"), 3'000, 1h).get();
  node.ask<Place>(order("ticket"), 1'000, 5s).get();
  await_open_orders(node, shop, {"book", "piano", "lamp", "ticket"});

  node.ask<Pay>(order("book"), "4711").get();
  node.ask<Pay>(order("piano"), "4711").get();
  kill(other_process, SIGKILL);
  std::cout << "a node was killed\n";

  await_open_orders(node, shop, {"lamp"});
  constexpr std::array names{"none", "open", "paying", "paid", "declined", "expired"};
  for (const char* id : {"book", "piano", "ticket", "lamp"}) {
    const Status status = node.ask<GetStatus>(order(id)).get();
    std::cout << id << ": " << names.at(static_cast<std::size_t>(status)) << '\n';
  }
  std::cout << "balance: " << node.ask<GetBalance>(customer).get() << '\n';

  shop.wallets["4711"].erase().get();
  std::cout << "after the erasure: " << node.ask<GetBalance>(customer).get() << '\n';
}

}  // namespace
}  // namespace shop

int main() { return run_three_processes(shop::run, shop::open_shop, shop::open_shop); }
// open orders: 4
// a node was killed
// open orders: 1
// book: paid
// piano: declined
// ticket: expired
// lamp: open
// balance: 3000
// after the erasure: 0
