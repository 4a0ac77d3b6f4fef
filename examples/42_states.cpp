// A state machine with entry and exit actions: a door that closes by itself.
#include <chrono>
#include <cstdio>

#include "casty/actor.hpp"

namespace behaviors = casty::behaviors;
using namespace std::chrono_literals;

struct Open {};
struct Close {};
struct SwitchOff {};
struct Door : casty::protocol<Open, Close, SwitchOff> {};
using Context = casty::actor_context<Door>;

namespace {

casty::behavior<Door> closed();

// part: a state
casty::behavior<Door> opened() {
  return behaviors::state<Door>([](Context& ctx) {
    std::puts("light on");
    ctx.on_exit([] { std::puts("light off"); });
    ctx.timers().once("limit", Close{}, 30s);  // ends with this state
    return behaviors::receive<Door>([](Close) { return closed(); },
                                    [](SwitchOff) { return behaviors::stopped; },
                                    behaviors::ignore<Open>);
  });
}
// end of part

casty::behavior<Door> closed() {
  return behaviors::state<Door>([](Context&) {
    std::puts("closed");
    return behaviors::receive<Door>([](Open) { return opened(); },
                                    [](SwitchOff) { return behaviors::stopped; },
                                    behaviors::ignore<Close>);
  });
}

}  // namespace

int main() {
  casty::actor_system system;
  const auto door = system.spawn(closed());
  door.tell(Open{});
  door.tell(Close{});
  door.tell(Open{});
  door.tell(SwitchOff{});  // a stop runs the exit action, too
  system.when_stopped(door).get();
}
// closed
// light on
// light off
// closed
// light on
// light off
