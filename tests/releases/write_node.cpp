// Writes the `data_dir` and the journal of the node that stored_data.cpp continues:
// write_node DATA_DIR PLACE.
#include <cstdio>
#include <exception>
#include <string>

#include "stored_node.hpp"

namespace {

void write(const std::string& data_dir, const std::string& place) {
#ifdef CASTY_EDITION
  casty::cluster_options options = bank::stored_node_options(data_dir);
  options.edition = CASTY_EDITION;
  constexpr bool has_journal_option = true;
#else
  const casty::cluster_options options = bank::stored_node_options(data_dir);
  constexpr bool has_journal_option = false;
#endif
  casty::clustered_actor_system node(options);
  const auto accounts =
      bank::spawn_stored_accounts(node, place, has_journal_option, [](const std::string&) {});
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
