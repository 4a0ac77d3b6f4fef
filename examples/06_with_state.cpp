// A state that the handlers of an actor share, and change in place.
#include <cstdio>
#include <map>
#include <string>

#include "casty/actor.hpp"

namespace behaviors = casty::behaviors;

struct Put {
  std::string key;
  int value;
};
struct Get {
  std::string key;
  casty::reply_to<int> reply_to;
};
struct Clear {};
struct Store : casty::protocol<Put, Get, Clear> {};

// part: a shared state
using Entries = std::map<std::string, int>;

casty::behavior<Store> store() {
  return behaviors::with_state<Store>(
      Entries{},  // the first state
      [](Entries& entries, const Put& m) { entries[m.key] = m.value; },
      [](Entries& entries, Clear) { entries.clear(); },
      [](const Entries& entries, const Get& m) { return entries.at(m.key); });  // the reply
}
// end of part

void run(casty::actor_system& system) {
  auto ref = system.spawn(store());
  ref.tell<Put>("a", 1);
  std::printf("%d\n", system.ask<Get>(ref, "a").get());
  ref.tell(Clear{});
  auto failed =
      system.ask<Get>(ref, "a").wait();  // the handler throws, the actor stops, and the ask fails
  std::printf("%s\n", std::string(to_string(failed.error())).c_str());
}

int main() {
  casty::actor_system system("store");
  run(system);
}
// 1
// no_reply
