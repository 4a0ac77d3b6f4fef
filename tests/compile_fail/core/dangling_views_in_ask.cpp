// expect: view_of_temporary*Sum*a view in the message or reply refers to a temporary
// lines: g++ 18 clang 25
// flags: -Werror=deprecated-declarations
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
