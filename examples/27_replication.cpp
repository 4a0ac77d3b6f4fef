// Three processes keep the events of their accounts in memory, each in three copies. One process is
// killed, and no deposit is lost.
#include <array>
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

// The accounts are spread over all nodes. A request is repeated during a failover, and counts once.
void deposit_everywhere(casty::clustered_actor_system& node) {
  Cents total = 0;
  for (int number = 1; number <= 30; ++number) {
    total += node.ask<Deposit>(accounts["account-" + std::to_string(number)], 100).get();
  }
  std::printf("30 accounts have %lld\n", static_cast<long long>(total));
}

// Each run of this program has its own address on the loopback.
casty::cluster_options options_of(pid_t run, std::size_t number) {
  const std::string host =
      "127.7." + std::to_string(run / 250 % 250) + "." + std::to_string(run % 250 + 1);
  return {.name = "bank",
          .host = host,
          .port = static_cast<std::uint16_t>(25520 + number),
          .seed_nodes = {host + ":25520", host + ":25521", host + ":25522"},
          .required_quorum = 3,
          .log = casty::log_level::error,
          .storage = "memory"};
}

// Node 0 makes the deposits, and kills `victim`.
int run_node(pid_t run, std::size_t number, pid_t victim) {
  try {
    casty::clustered_actor_system node(options_of(run, number));
    host_accounts(node);
    node.barrier("all nodes have accounts", 3).get();
    if (number == 0) {
      deposit_everywhere(node);
      kill(victim, SIGKILL);
      std::puts("a node is killed");
      deposit_everywhere(node);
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
