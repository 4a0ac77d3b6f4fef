#include <cstdio>
#include <exception>

#include "museum.hpp"

int main() try {
  casty::actor_system system("museum");
  const auto museum = system.spawn(closed_museum(), "museum");

  const casty::result<int> early = system.ask<Visit>(museum, "egypt", 1).wait();
  if (!early) {
    std::puts(early.exception().what());
  }

  museum.tell(Open{});
  for (const char* room : {"egypt", "rome", "egypt"}) {
    std::printf("%s: %d\n", room, system.ask<Visit>(museum, room, 2).get());
  }
} catch (const std::exception& failure) {
  std::fprintf(stderr, "%s\n", failure.what());
  return 1;
}
