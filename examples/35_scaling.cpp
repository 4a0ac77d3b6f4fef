// A service scales from one node to five and back. Its nodes agree through PostgreSQL, so they need
// no list of each other, and any one of them can remain. All nodes run in this process.
#include <cstdio>
#include <deque>
#include <exception>
#include <string>

#include "casty/cluster.hpp"
#include "casty/persistence/postgres_journal.hpp"

#include "event_sourced_account.hpp"

// part: a node
class Node {
 public:
  explicit Node(const std::string& conninfo)
      : system_(
            {.name = "bank",
             .required_quorum = 1,
             .log = casty::log_level::error,
             .agreed_log = {.engine = casty::agreed_log_engine::postgres, .conninfo = conninfo}}),
        accounts_(spawn_accounts(casty::postgres_journal(conninfo))) {}
  // end of part

  // Deposits into 20 accounts, and returns the sum of their balances.
  long long deposit() {
    long long sum = 0;
    for (int id = 0; id < 20; ++id) {
      const auto account = accounts_[std::to_string(id)];
      account.tell(Deposit{100});
      sum += system_.ask<GetBalance>(account).within(casty::duration::seconds(30)).get().balance;
    }
    return sum;
  }

 private:
  casty::sharded_ref<Account> spawn_accounts(const casty::journal& journal) {
    const auto entity = [journal](const std::string& id) {
      return bank_account("bank/" + id, journal);
    };
    return system_.spawn(behaviors::sharded(entity, {.journal = journal}), "accounts");
  }

  casty::clustered_actor_system system_;
  casty::sharded_ref<Account> accounts_;
};

int main(int count, char** words) {
  if (count != 2) {
    (void)std::fputs("usage: 35_scaling CONNINFO\n", stderr);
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
