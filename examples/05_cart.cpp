// A state machine: a shopping cart with three states, each of them a behavior.
#include <cstdio>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "casty/actor.hpp"

namespace behaviors = casty::behaviors;
using casty::behavior;

struct Item {
  std::string name;
  double price;
};
struct Receipt {
  std::vector<Item> items;
  double total;
};

struct AddItem {
  Item item;
};
struct Checkout {
  casty::reply_to<Receipt> reply_to;
};
struct GetTotal {
  casty::reply_to<double> reply_to;
};
struct Cart : casty::protocol<AddItem, Checkout, GetTotal> {};

using Items = std::map<std::string, Item>;
behavior<Cart> active_cart(Items items);
behavior<Cart> checked_out();

// part: the first state
behavior<Cart> empty_cart() {
  return behaviors::receive<Cart>(
      [](const AddItem& m) { return active_cart({{m.item.name, m.item}}); },
      [](const GetTotal&) { return 0.0; },
      behaviors::ignore<Checkout>);  // dropped on purpose: the ask fails with no_reply
}
// end of part

double total(const Items& items) {
  double sum = 0;
  for (auto const& [name, item] : items)
    sum += item.price;
  return sum;
}

behavior<Cart> active_cart(Items items) {
  return behaviors::with_state<Cart>(
      std::move(items),
      [](Items& cart, const AddItem& m) { cart.insert_or_assign(m.item.name, m.item); },
      [](const Items& cart, const Checkout& m) {
        Receipt receipt{{}, total(cart)};
        for (auto const& [name, item] : cart)
          receipt.items.push_back(item);
        m.reply_to.tell(std::move(receipt));  // the result is the next behavior, so reply here
        return checked_out();
      },
      [](const Items& cart, const GetTotal&) { return total(cart); });
}

behavior<Cart> checked_out() {
  return behaviors::receive<Cart>(
      [](const GetTotal&) { return 0.0; },                         // the reply
      behaviors::otherwise([] { return behaviors::unhandled; }));  // all other messages
}

void run(casty::actor_system& system) {
  auto cart = system.spawn(empty_cart(), "cart");
  auto refused = system.ask<Checkout>(cart).wait();
  std::printf("Checkout of nothing: %s\n", std::string(to_string(refused.error())).c_str());
  cart.tell<AddItem>(Item{"keyboard", 75.0});
  cart.tell(AddItem{{"mouse", 25.0}});
  std::printf("Total: $%.2f\n", system.ask<GetTotal>(cart).get());
  auto receipt = system.ask<Checkout>(cart).get();
  std::printf("Receipt: %zu items, $%.2f\n", receipt.items.size(), receipt.total);
  cart.tell(AddItem{{"monitor", 300.0}});
}

int main() {
  casty::actor_system system("shop");
  run(system);
}
// Checkout of nothing: no_reply
// Total: $100.00
// Receipt: 2 items, $100.00
