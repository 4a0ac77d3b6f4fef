// A command-line client of the shop. It follows its order until that is paid, declined or expired.
#include <charconv>
#include <future>
#include <iostream>
#include <stdexcept>
#include <vector>

#include "protocols.hpp"

namespace {

using namespace shop;

constexpr const char* usage = R"(usage: shop_client HOST:PORT top-up CUSTOMER CENTS RECEIPT
       shop_client HOST:PORT place ORDER CUSTOMER CENTS SECONDS
       shop_client HOST:PORT pay ORDER CUSTOMER
       shop_client HOST:PORT pay-by-card ORDER CUSTOMER CARD
       shop_client HOST:PORT follow ORDER)";

std::uint32_t number_in(const std::string& text) {
  std::uint32_t number = 0;
  const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (failure != std::errc() || end != text.data() + text.size()) {
    throw std::runtime_error("'" + text + "' is not a whole number from 0 to 4294967295");
  }
  return number;
}

void check(const std::string& id, const Verdict& verdict) {
  constexpr std::array reasons{"exists already", "is not open", "needs a price", "does not exist",
                               "belongs to another customer"};
  if (verdict.is_rejected()) {
    throw std::runtime_error("the order '" + id + "' " +
                             reasons.at(static_cast<std::size_t>(verdict.reason())));
  }
}

void follow(casty::cluster_client& client, const std::string& id) {
  const auto has_ended = std::make_shared<std::promise<void>>();
  // part: following an order
  client.spawn(behaviors::watching<GetStatus>(orders[id], [=](Status status) {
    std::cout << id << ": " << status_names.at(static_cast<std::size_t>(status)) << '\n';
    std::cout.flush();
    if (status >= Status::paid) {
      has_ended->set_value();
    }
  }));
  // end of part
  has_ended->get_future().wait();
}

void run(const std::vector<std::string>& words) {
  const auto is = [&](const char* verb, std::size_t size) {
    return words.size() == size && words[1] == verb;
  };
  const bool pays = is("pay", 4) || is("pay-by-card", 5);
  if (!is("top-up", 5) && !is("place", 6) && !pays && !is("follow", 3)) {
    throw std::runtime_error(usage);
  }
  const std::string& address = words[0];
  const std::string& id = words[2];

  // part: a client
  casty::cluster_client client({.seed_nodes = {address}, .label = "shop_client"});
  if (is("top-up", 5)) {
    const std::string& receipt = words[4];  // each one counts once, whoever repeats the command
    const Cents balance =
        client.ask<TopUp>(wallets[id].once_for(receipt), number_in(words[3])).get();
    std::cout << "balance: " << balance << '\n';
    return;
  }
  // end of part

  if (is("place", 6)) {
    const std::chrono::seconds valid_for(number_in(words[5]));
    const casty::caller customer{words[3]};
    check(id, client.ask<Place>(orders[id], customer, number_in(words[4]), valid_for).get());
  } else if (pays) {
    const Means means = is("pay", 4) ? Means::wallet : Means::card;
    const std::string card = means == Means::card ? words[4] : "";
    check(id, client.ask<Pay>(orders[id], casty::caller{words[3]}, means, card).get());
  }
  follow(client, id);
}

}  // namespace

int main(int count, char** words) try {
  run({words + 1, words + count});
  return 0;
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
