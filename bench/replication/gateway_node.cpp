// One node with accounts in a file and a gateway, or a client that sends it the same deposits as
// wrk does. See bench/gateway.
//
//   bench_gateway node FILE            prints its address and its port for HTTP
//   bench_gateway client ADDRESS SECONDS
#include <atomic>
#include <chrono>
#include <cstdint>
#include <exception>
#include <iostream>
#include <string>
#include <thread>

#include "casty/cluster.hpp"
#include "casty/http.hpp"
#include "casty/persistence.hpp"

struct Deposit {
  std::int64_t cents;
  casty::reply_to<std::int64_t> reply_to;
};
struct Deposited {
  std::int64_t cents;
};

namespace {

constexpr casty::entity_type<Deposit> accounts("accounts");
constexpr int in_flight = 64;
constexpr std::uint64_t ids = 1000;

int serve(const std::string& file) {
  casty::clustered_actor_system node({.log = casty::log_level::error, .storage = "sqlite:" + file});
  const auto deposit = [](casty::entity_context<Deposit, Deposited>& ctx, std::int64_t balance,
                          const Deposit& m) {
    ctx.persist(Deposited{m.cents});
    return balance + m.cents;
  };
  const auto deposited = [](std::int64_t& balance, Deposited e) { balance += e.cents; };
  node.host(accounts,
            casty::behaviors::entity(std::int64_t{0}, casty::on_event<Deposited>(deposited),
                                     casty::on_command<Deposit>(deposit)));
  casty::http_gateway api(node);
  api.expose<Deposit>(accounts);
  std::cout << node.address() << ' ' << api.port() << '\n' << std::flush;
  return node.run_until_signal() ? 0 : 1;
}

struct closed_loop {
  void send() {
    const std::string id = std::to_string(sent++ * 7919 % ids);
    client->ask<Deposit>(accounts[id], 1).then([this](const casty::result<std::int64_t>& reply) {
      if (reply && is_open) {
        ++replies;
        send();
      }
    });
  }

  casty::cluster_client* client = nullptr;
  std::atomic<std::uint64_t> sent = 0;
  std::atomic<std::uint64_t> replies = 0;
  std::atomic<bool> is_open = true;
};

int load(const std::string& address, int seconds) {
  closed_loop loop;
  casty::cluster_client client({.seed_nodes = {address}, .log = casty::log_level::error});
  loop.client = &client;
  (void)client.ask<Deposit>(accounts["0"], 0).get();
  for (int each = 0; each < in_flight; ++each) {
    loop.send();
  }
  std::this_thread::sleep_for(std::chrono::seconds(seconds));
  loop.is_open = false;
  std::cout << "Requests/sec: " << loop.replies / static_cast<std::uint64_t>(seconds) << '\n';
  return 0;
}

}  // namespace

int main(int count, char** words) try {
  return count == 3 ? serve(words[2]) : count == 4 ? load(words[2], std::stoi(words[3])) : 2;
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
