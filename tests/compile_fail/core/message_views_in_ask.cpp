// expect: casty::actor_ref: the message or reply has a view
// expect-note: message_contains_a_view<Sum>
// lines: g++ 18 clang 25
#include <span>
#include <vector>

#include "casty/actor.hpp"

#ifdef CASTY_CONTROL
using Data = std::vector<int>;
#else
using Data = std::span<const int>;
#endif

struct Sum {
  casty::reply_to<int> reply_to;
  Data numbers;
};

auto sum(casty::actor_system& system, casty::actor_ref<Sum> to) {
  return system.ask<Sum>(to, std::vector<int>(3));
}
