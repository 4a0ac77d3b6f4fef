// Three processes keep the events of their accounts in memory, each in three copies. One process is
// killed, and no deposit is lost.
#include <array>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <string>

#include <sys/wait.h>
#include <unistd.h>

#include "casty/cluster.hpp"

#include "replicated_account.hpp"

using namespace std::chrono_literals;

// part: accounts
// All nodes call this function.
casty::sharded_ref<Account> open_accounts(casty::clustered_actor_system& node) {
  const casty::journal journal = casty::in_memory_journal();
  const auto entity = [journal](const std::string& id) { return account(id, journal); };
  const casty::replication_options replication{.replicas = 2, .min_acks = 1, .ack_timeout = 5s};
  return node.spawn(behaviors::sharded(entity, {.num_shards = 100, .replication = replication}),
                    "accounts");
}
// end of part

// part: deposits
// The accounts are spread over all nodes. `exactly_once` repeats a request during a failover.
void deposit_everywhere(casty::clustered_actor_system& node,
                        const casty::sharded_ref<Account>& accounts) {
  std::int64_t total = 0;
  for (int number = 1; number <= 30; ++number) {
    const auto each = accounts["account-" + std::to_string(number)];
    total += node.ask<Deposit>(each.exactly_once(), 100).get();
  }
  std::printf("30 accounts have %lld\n", static_cast<long long>(total));
}
// end of part

// Each run of this program has its own address on the loopback.
casty::cluster_options options_of(pid_t run, std::size_t number) {
  const std::string host =
      "127.7." + std::to_string(run / 250 % 250) + "." + std::to_string(run % 250 + 1);
  return {.name = "bank",
          .host = host,
          .port = static_cast<std::uint16_t>(25520 + number),
          .seed_nodes = {host + ":25520", host + ":25521", host + ":25522"},
          .required_quorum = 3,
          .log = casty::log_level::error};
}

// Node 0 makes the deposits, and kills `victim`.
int run_node(pid_t run, std::size_t number, pid_t victim) {
  try {
    casty::clustered_actor_system node(options_of(run, number));
    const casty::sharded_ref<Account> accounts = open_accounts(node);
    node.barrier("all nodes have accounts", 3).get();
    if (number == 0) {
      deposit_everywhere(node, accounts);
      kill(victim, SIGKILL);
      std::puts("a node is killed");
      deposit_everywhere(node, accounts);
    } else {
      (void)node.run_until_signal();
    }
    return 0;
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}

int main() {
  const pid_t run = getpid();
  std::array<pid_t, 2> others{};
  for (std::size_t each = 0; each < others.size(); ++each) {
    others.at(each) = fork();
    if (others.at(each) < 0) {
      std::perror("fork");
      return 1;
    }
    if (others.at(each) == 0) {
      return run_node(run, each + 1, 0);
    }
  }
  const int result = run_node(run, 0, others.back());
  for (const pid_t each : others) {
    kill(each, SIGTERM);
    waitpid(each, nullptr, 0);
  }
  return result;
}
// 30 accounts have 3000
// a node is killed
// 30 accounts have 6000
