// Event-sourced accounts in a cluster keep their balances when they move to another node. The
// journal is in a PostgreSQL database. Both nodes run in this process.
#include <cstdint>
#include <cstdio>
#include <exception>
#include <string>

#include <unistd.h>

#include "casty/cluster.hpp"

#include "replicated_account.hpp"

void deposit(casty::clustered_actor_system& node) {
  const Cents balance = node.ask<Deposit>(accounts["alice"], 100).get();
  std::printf("alice has %lld\n", static_cast<long long>(balance));
}

// Each run of this program has its own address on the loopback.
casty::cluster_options options_of(std::uint16_t port, const std::string& database) {
  const std::string host = "127.6.0." + std::to_string(getpid() % 250 + 1);
  return {.name = "bank",
          .host = host,
          .port = port,
          .seed_nodes = {host + ":25520"},
          .required_quorum = 1,
          .log = casty::log_level::error,
          .storage = database};
}

int main(int count, char** words) {
  if (count != 2) {
    std::fputs("usage: 26_durable_entities postgresql://HOST/DATABASE\n", stderr);
    return 2;
  }
  try {
    casty::clustered_actor_system first(options_of(25520, words[1]));
    host_accounts(first);
    deposit(first);

    casty::clustered_actor_system second(options_of(25521, words[1]));
    host_accounts(second);
    deposit(second);

    (void)first.terminate();
    std::puts("the first node has left");
    deposit(second);
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
// alice has 100
// alice has 200
// the first node has left
// alice has 300
