// Three ways to change the state of an actor.
#include <cstdio>
#include <map>
#include <string>
#include <utility>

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
using Entries = std::map<std::string, int>;

// part: a shared state
casty::behavior<Store> store(Entries entries = {}) {
  return behaviors::with_state<Store>(
      std::move(entries),
      [](Entries& state, const Put& m) {
        state[m.key] = m.value;
        return behaviors::same;
      },  // 1. change it in place
      [](const Entries& state, const Get& m) {
        m.reply_to.tell(state.at(m.key));
        return behaviors::same;
      },
      [](Entries&, Clear) { return Entries{}; });  // 2. return the next state
}  // 3. return a new behavior: `return store(next)`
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
