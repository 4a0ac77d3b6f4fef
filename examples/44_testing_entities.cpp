// A test of an entity on one simulated node: a room of the tutorial keeps its total after a crash.
#include <cstdio>
#include <exception>
#include <stdexcept>

#include "casty/simulation/entity_kit.hpp"

#include "getting_started/room.hpp"

namespace {

void check(bool holds) {
  if (!holds) {
    throw std::logic_error("a check does not hold");
  }
}

// part: a restart
constexpr casty::entity_type<Room> rooms("rooms");

void total_survives_restart() {
  casty::testkit::entity_kit kit;
  kit.system().host(rooms, room());
  check(kit.ask<Admit>(rooms["egypt"], 2).value() == 2);

  kit.restart();
  kit.system().host(rooms, room());
  check(kit.ask<Admit>(rooms["egypt"], 3).value() == 5);
}
// end of part

}  // namespace

int main() try {
  total_survives_restart();
  std::puts("passed");
} catch (const std::exception& failure) {
  std::fprintf(stderr, "%s\n", failure.what());
  return 1;
}
// passed
