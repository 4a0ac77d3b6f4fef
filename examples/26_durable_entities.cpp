// Event-sourced accounts in a cluster keep their balances when they move to another node. The
// journal is in a PostgreSQL database. Both nodes run in this process.
#include <cstdint>
#include <cstdio>
#include <exception>
#include <string>

#include <unistd.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/persistence/postgres_journal.hpp"

namespace behaviors = casty::behaviors;

struct Deposit {
  std::int64_t cents;
  casty::reply_to<std::int64_t> reply_to;
};
struct Account : casty::protocol<Deposit> {};
struct Deposited {
  std::int64_t cents;
};

casty::behavior<Account> account(const std::string& name, const casty::journal& journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = name,
      .journal = journal,
      .initial_state = std::int64_t{0},
      .on_event = casty::on_event<Deposited>(
          [](std::int64_t balance, const Deposited& e) { return balance + e.cents; }),
      .on_command = casty::on_command<Account>([](const std::int64_t& balance, const Deposit& m) {
        m.reply_to.tell(balance + m.cents);
        return behaviors::persisted(Deposited{m.cents});
      })});
}

// part: accounts
casty::sharded_ref<Account> open_accounts(casty::clustered_actor_system& node,
                                          const std::string& conninfo) {
  const casty::journal journal = casty::postgres_journal(conninfo);
  const auto entity = [journal](const std::string& id) { return account("bank/" + id, journal); };
  return node.spawn(behaviors::sharded(entity, {.journal = journal}), "accounts");
}
// end of part

void deposit(casty::clustered_actor_system& node, const casty::sharded_ref<Account>& accounts) {
  const std::int64_t balance = node.ask<Deposit>(accounts["alice"].exactly_once(), 100).get();
  std::printf("alice has %lld\n", static_cast<long long>(balance));
}

// Each run of this program has its own address on the loopback.
casty::cluster_options options_of(std::uint16_t port) {
  const std::string host = "127.6.0." + std::to_string(getpid() % 250 + 1);
  return {.name = "bank",
          .host = host,
          .port = port,
          .seed_nodes = {host + ":25520"},
          .required_quorum = 1,
          .log = casty::log_level::error};
}

int main(int count, char** words) {
  if (count != 2) {
    std::fputs("usage: 26_durable_entities CONNINFO\n", stderr);
    return 2;
  }
  try {
    casty::clustered_actor_system first(options_of(25520));
    deposit(first, open_accounts(first, words[1]));

    casty::clustered_actor_system second(options_of(25521));
    const auto accounts = open_accounts(second, words[1]);
    deposit(second, accounts);

    (void)first.terminate();
    std::puts("the first node has left");
    deposit(second, accounts);
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
// alice has 100
// alice has 200
// the first node has left
// alice has 300
