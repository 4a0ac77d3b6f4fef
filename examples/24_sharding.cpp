// Three processes share the accounts of a bank. Each reaches all accounts by their ids.
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <string>

#include <sys/wait.h>
#include <unistd.h>

#include "casty/cluster.hpp"

namespace behaviors = casty::behaviors;

struct Deposit {
  std::int64_t cents;
  casty::reply_to<std::int64_t> reply_to;
};
struct GetBalance {
  casty::reply_to<std::int64_t> reply_to;
};
struct Account : casty::protocol<Deposit, GetBalance> {};

struct Books {
  std::int64_t balance = 0;
};

casty::behavior<Account> account() {
  return behaviors::with_state<Account>(
      Books{},  // the first state
      [](Books& books, const Deposit& m) { return books.balance += m.cents; },
      [](const Books& books, const GetBalance&) { return books.balance; });
}

// part: accounts
// All nodes call this function.
casty::sharded_ref<Account> open_accounts(casty::clustered_actor_system& node) {
  auto accounts =
      node.spawn(behaviors::sharded([](const std::string&) { return account(); }), "accounts");

  node.ask<Deposit>(accounts["alice"], 100).get();  // starts the account, on one of the nodes
  node.ask<Deposit>(accounts["bob"], 20).get();
  return accounts;
}
// end of part

// Each run of this program has its own address on the loopback.
std::string host_of_run() {
  const auto run = static_cast<unsigned>(getpid());
  return "127.4." + std::to_string(run / 250 % 250) + "." + std::to_string(run % 250 + 1);
}

void run(const std::string& host, std::size_t number) {
  casty::clustered_actor_system node(
      {.name = "bank",
       .host = host,
       .port = static_cast<std::uint16_t>(25520 + number),
       .seed_nodes = {host + ":25520", host + ":25521", host + ":25522"},
       .required_quorum = 3,
       .log = casty::log_level::error});
  const casty::sharded_ref<Account> accounts = open_accounts(node);
  node.barrier("all deposits are done", 3).get();
  if (number == 0) {
    for (const char* owner : {"alice", "bob"}) {
      const std::int64_t balance = node.ask<GetBalance>(accounts[owner]).get();
      std::printf("%s has %lld\n", owner, static_cast<long long>(balance));
    }
  }
  node.barrier("work complete", 3).get();
}

int main() {
  const std::string host = host_of_run();
  std::array<pid_t, 3> processes{};
  for (std::size_t each = 1; each < 3; ++each) {
    processes.at(each) = fork();
    if (processes.at(each) == 0) {
      run(host, each);
      return 0;
    }
  }
  int result = 0;
  try {
    run(host, 0);
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    result = 1;
  }
  for (std::size_t each = 1; each < 3; ++each) {
    int status = 0;
    waitpid(processes.at(each), &status, 0);
    result = status == 0 ? result : 1;
  }
  return result;
}
// alice has 300
// bob has 60
