// Three processes run the shop, and one is killed during two payments. Each order is paid, declined
// or expires exactly once. Then a customer is erased.
// With HOST and PORT, it runs one node for shop_client instead.
#include <iostream>

#include "../three_processes.hpp"
#include "shop.hpp"

namespace {

using namespace shop;
using namespace std::chrono_literals;

struct Shop {
  casty::sharded_ref<Order> orders;
  casty::sharded_ref<Wallet> wallets;
  casty::sharded_ref<List> lists;
};

// Each node has a copy of all events. With `sqlite_journal`, they outlive all nodes.
Shop open_shop(casty::clustered_actor_system& node) {
  (void)node.distributed();  // for the topics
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

// A list follows its orders after a moment. This actor waits until it has so many, and prints them.
casty::behavior<PrintOpen> printer(const casty::exactly_once_ref<List>& open) {
  using task = casty::task<casty::behavior<PrintOpen>>;
  return behaviors::receive<PrintOpen>(
      [open](casty::actor_context<PrintOpen>& ctx, PrintOpen m) -> task {
        Ids ids;
        while (ids.size() != m.count) {
          co_await ctx.sleep(100ms);
          ids = co_await ctx.ask<GetOrders>(open);
        }
        for (const std::string& id : ids) {
          std::cout << id << (id == *ids.rbegin() ? ": open\n" : ", ");
        }
        m.reply_to.tell(true);
        co_return behaviors::same;
      });
}

void run(casty::clustered_actor_system& node, pid_t other_process) {
  const Shop shop = open_shop(node);
  const auto order = [&](const char* id) { return shop.orders[id].exactly_once(60s); };
  const auto customer = shop.wallets["4711"].exactly_once(60s);
  const auto open = node.spawn(printer(shop.lists["open"].exactly_once(60s)));

  node.ask<TopUp>(customer, 5'000).get();
  node.ask<Place>(order("book"), 2'000, 1h).get();
  node.ask<Place>(order("piano"), 900'000, 1h).get();
  node.ask<Place>(order("lamp"), 3'000, 1h).get();
  node.ask<Place>(order("ticket"), 1'000, 5s).get();
  node.ask<PrintOpen>(open, 4).within(60s).get();

  node.ask<Pay>(order("book"), "4711").get();
  node.ask<Pay>(order("piano"), "4711").get();
  kill(other_process, SIGKILL);
  std::cout << "a node was killed\n";

  node.ask<PrintOpen>(open, 1).within(60s).get();
  for (const char* id : {"book", "piano", "ticket"}) {
    const Status status = node.ask<GetStatus>(order(id)).get();
    std::cout << id << ": " << status_names.at(static_cast<std::size_t>(status)) << '\n';
  }
  std::cout << "balance: " << node.ask<GetBalance>(customer).get() << '\n';

  shop.wallets["4711"].erase().get();
  std::cout << "after the erasure: " << node.ask<GetBalance>(customer).get() << '\n';
}

}  // namespace

int main(int count, char** words) try {
  if (count != 3) {
    return run_three_processes(run, open_shop, open_shop);
  }
  const auto port = static_cast<std::uint16_t>(std::stoul(words[2]));
  casty::clustered_actor_system node({.host = words[1], .port = port});
  open_shop(node);
  std::cout << node.address() << '\n' << std::flush;
  return node.run_until_signal() ? 0 : 1;
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
// book, lamp, piano, ticket: open
// a node was killed
// lamp: open
// book: paid
// piano: declined
// ticket: expired
// balance: 3000
// after the erasure: 0
