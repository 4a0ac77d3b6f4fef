#include <cstdio>
#include <exception>

#include <casty/persistence/sqlite_journal.hpp>

#include "room.hpp"

int main() try {
  const casty::journal journal = casty::sqlite_journal("museum.db");
  casty::actor_system system("museum");
  const auto egypt = system.spawn(room().stored_in(journal, "egypt"));

  std::printf("egypt: %d\n", system.ask<Admit>(egypt, 2).get());
} catch (const std::exception& failure) {
  std::fprintf(stderr, "%s\n", failure.what());
  return 1;
}
