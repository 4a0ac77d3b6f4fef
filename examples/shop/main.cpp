// Without arguments, three processes run the shop, and one is killed during two payments. Each
// order is paid, declined or expires exactly once. Then a customer is erased.
#include <future>
#include <iostream>
#include <vector>

#include "../three_processes.hpp"
#include "casty/config/load.hpp"
#include "casty/http.hpp"
#include "shop.hpp"

namespace {

using namespace shop;

constexpr const char* usage = R"(usage: shop                          a demonstration
       shop HOST PORT [HTTP_PORT]    one node in memory, with its own bank
       shop --config FILE BANK_PORT  a node of a cluster
       shop --config FILE BANK_PORT HTTP_PORT TOKEN_FILE
                                     such a node, whose gateway listens on the node's host, and
                                     takes orders from the customers that a proxy names
       shop --bank PORT              the bank for such nodes on this machine)";

// A list follows its orders after a moment. Waits until it has so many, and prints them.
void print_open_orders(casty::clustered_actor_system& node, std::size_t count) {
  const auto found = std::make_shared<std::promise<Ids>>();
  const auto show = [found, count, is_found = false](const Ids& ids) mutable {
    if (ids.size() == count && !std::exchange(is_found, true)) {
      found->set_value(ids);
    }
  };
  const auto watcher = node.spawn(behaviors::watching<GetOrders>(lists["open"], show));
  const Ids ids = found->get_future().get();
  node.stop(watcher);
  for (const std::string& id : ids) {
    std::cout << id << (id == *ids.rbegin() ? ": open\n" : ", ");
  }
}

Bank bank_near(const casty::clustered_actor_system& node) {
  const std::string& address = node.address();
  return {address.substr(0, address.rfind(':')), 25530};
}

void demonstrate(casty::clustered_actor_system& node, pid_t other_process) {
  const BankService bank(bank_near(node));
  open_shop(node, bank.client);
  node.started();

  const casty::caller alice{"alice"};
  node.ask<TopUp>(wallets["alice"].exactly_once(60s), 5'000U).get();
  node.ask<Place>(orders["book"], alice, 2'000, 1h).get().value();
  node.ask<Place>(orders["piano"], alice, 900'000, 1h).get().value();
  node.ask<Place>(orders["chair"], alice, 4'000, 1h).get().value();
  node.ask<Place>(orders["lamp"], alice, 3'000, 1h).get().value();
  print_open_orders(node, 4);

  node.ask<Place>(orders["ticket"], alice, 1'000, 3s).get().value();
  node.ask<Pay>(orders["book"], alice, Means::wallet, "").get().value();
  node.ask<Pay>(orders["piano"], alice, Means::wallet, "").get().value();
  kill(other_process, SIGKILL);
  std::cout << "a node was killed\n";
  node.ask<Pay>(orders["chair"].exactly_once(60s), alice, Means::card, "4242").get().value();

  print_open_orders(node, 1);
  for (const char* id : {"book", "piano", "chair"}) {
    const Status status = node.ask<GetStatus>(orders[id]).get();
    std::cout << id << ": " << status_names.at(static_cast<std::size_t>(status)) << '\n';
  }
  std::cout << "balance: " << node.ask<GetBalance>(wallets["alice"]).get() << '\n';

  node.erase(wallets["alice"]).get();
  std::cout << "after the erasure: " << node.ask<GetBalance>(wallets["alice"]).get() << '\n';
}

// part: a service
int serve(const casty::cluster_options& options, const Bank& bank, const casty::http_options& web) {
  casty::clustered_actor_system node(options);
  open_shop(node, bank);
  casty::http_gateway api(node, web);
  api.expose<TopUp>(wallets, {.requires_key = true});
  api.expose<GetBalance>(wallets);
  api.expose<GetStatus>(orders);
  if (!web.caller_header.empty()) {      // a proxy names the customer
    api.expose<Place, Pay, GetDetails>(  // but not Settle
        orders, {.statuses = {{"forbidden", 403}, {"not_found", 404}, {"bad_price", 422}}});
  }
  std::cout << node.address() << "\nhttp://" << web.host << ':' << api.port() << '\n' << std::flush;
  return node.run_until_signal() ? 0 : 1;
}
// end of part

std::uint16_t port_in(const std::string& text) {
  const bool is_number = text.size() <= 5 && text.find_first_not_of("0123456789") == text.npos;
  if (text.empty() || !is_number || std::stoul(text) > 65'535) {
    throw std::runtime_error("'" + text + "' is not a port\n" + usage);
  }
  return static_cast<std::uint16_t>(std::stoul(text));
}

int run(const std::vector<std::string>& words) {
  if (words.empty()) {
    const auto helper = [](auto& node) { open_shop(node, bank_near(node)); };
    return run_three_processes(demonstrate, helper, helper);
  }
  if ((words.size() == 3 || words.size() == 5) && words[0] == "--config") {
    const auto options = casty::cluster_options_of(casty::load_config(words[1]));
    casty::http_options web;
    if (words.size() == 5) {
      web = {.port = port_in(words[3]),
             .host = options.host,
             .token_file = words[4],
             .caller_header = "X-User"};
    }
    return serve(options, {"127.0.0.1", port_in(words[2])}, web);
  }
  if (words.size() != 2 && words.size() != 3) {
    throw std::runtime_error(usage);
  }
  const std::uint16_t port = port_in(words[1]);
  if (words[0] == "--bank") {
    const BankService bank({"127.0.0.1", port});
    std::cout << bank.client.port << '\n' << std::flush;
    return pause();
  }
  const BankService bank({"127.0.0.1", 0});
  return serve({.host = words[0], .port = port, .storage = "memory"}, bank.client,
               {.port = port_in(words.size() == 3 ? words[2] : "0")});
}

}  // namespace

int main(int count, char** words) try {
  return run({words + 1, words + count});
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
// book, chair, lamp, piano: open
// a node was killed
// lamp: open
// book: paid
// piano: declined
// chair: paid
// balance: 3000
// after the erasure: 0
