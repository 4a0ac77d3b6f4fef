// Writes the `data_dir` and the journal of the node that stored_data.cpp continues:
// write_node DATA_DIR PLACE. Compiles with every release that has a cluster.
#include <cstdio>
#include <exception>
#include <string>

#include "stored_node.hpp"

namespace {

void write(const std::string& data_dir, const std::string& place) {
  casty::clustered_actor_system node(bank::stored_node_options(data_dir));
  const auto accounts = bank::spawn_stored_accounts(node, place, [](const std::string&) {});
  const auto deposit = [&](const std::string& id, int number) {
    const std::string note = id.front() + std::to_string(number);
    node.ask<bank::Deposit>(accounts[id].exactly_once(), number, note).get();
  };

  for (int number = 1; number <= 11; ++number) {
    deposit("alice", number);
  }
  // The list of entities takes a snapshot after 1,000 changes. It contains alice, but not bob.
  for (int number = 1; number <= 502; ++number) {
    node.ask<bank::Close>(accounts["closed-" + std::to_string(number)]).get();
  }
  deposit("bob", 1);
  deposit("bob", 2);
}

}  // namespace

int main(int count, char** words) {
  if (count != 3) {
    std::fputs("usage: write_node DATA_DIR PLACE\n", stderr);
    return 2;
  }
  try {
    write(words[1], words[2]);
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
