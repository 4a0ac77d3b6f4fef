// Writes the journal that stored_data.cpp opens: write_journal PLACE.
#include <cstdio>
#include <exception>
#include <string>

#include "bank.hpp"

namespace {

void write(const std::string& place) {
  const casty::journal journal = bank::open_journal(place);
#ifdef CASTY_EDITION
  casty::actor_system system({.workers = 1, .edition = CASTY_EDITION});
#else
  casty::actor_system system({.workers = 1});
#endif
  const auto alice = system.spawn(bank::account("alice", journal));
  const auto bob = system.spawn(bank::account("bob", journal));
  for (int number = 1; number <= 11; ++number) {
    system.ask<bank::Deposit>(alice, number, "a" + std::to_string(number)).get();
    if (number % 5 == 0) {
      system.ask<bank::Deposit>(bob, -number, "b" + std::to_string(number / 5)).get();
    }
  }
}

}  // namespace

int main(int count, char** words) {
  if (count != 2) {
    std::fputs("usage: write_journal PLACE\n", stderr);
    return 2;
  }
  try {
    write(words[1]);
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
