// A service scales from one node to five and back. Its nodes agree through PostgreSQL, so they need
// no list of each other, and any one of them can remain. All nodes run in this process.
#include <cstdio>
#include <deque>
#include <exception>
#include <string>

#include "casty/cluster.hpp"

#include "replicated_account.hpp"

// part: a node
class Node {
 public:
  explicit Node(const std::string& database)
      : system_({.name = "bank",
                 .required_quorum = 1,
                 .log = casty::log_level::error,
                 .agreed_log = {.engine = casty::agreed_log_engine::postgres, .conninfo = database},
                 .storage = database}) {
    host_accounts(system_);
  }
  // end of part

  // Deposits into 20 accounts, and returns the sum of their balances.
  long long deposit() {
    long long sum = 0;
    for (int id = 0; id < 20; ++id) {
      sum += system_.ask<Deposit>(accounts[std::to_string(id)], 100).get();
    }
    return sum;
  }

 private:
  casty::clustered_actor_system system_;
};

int main(int count, char** words) {
  if (count != 2) {
    (void)std::fputs("usage: 35_scaling postgresql://HOST/DATABASE\n", stderr);
    return 2;
  }
  try {
    std::deque<Node> nodes;
    for (const unsigned wanted : {1U, 5U, 1U}) {
      while (nodes.size() < wanted) {
        nodes.emplace_back(words[1]);  // on a free port
      }
      while (nodes.size() > wanted) {
        nodes.pop_front();  // the oldest node hands off its accounts, and leaves
      }
      std::printf("nodes: %u, cents: %lld\n", wanted, nodes.back().deposit());
    }
  } catch (const std::exception& failed) {
    (void)std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
// nodes: 1, cents: 2000
// nodes: 5, cents: 4000
// nodes: 1, cents: 6000
