// expect: casty::ask: a large built-in array or a reference hides
// expect-note: fields_cannot_be_counted<Rename>
#include <array>

#include "casty/actor.hpp"

#ifdef CASTY_CONTROL
using Name = std::array<char, 200>;
#else
using Name = char[200];
#endif
struct Rename {
  Name name;
  casty::reply_to<bool> reply_to;
};

auto ask(casty::actor_system& system, casty::actor_ref<Rename> to) {
#ifdef CASTY_CONTROL
  return system.ask<Rename>(to, Name{"new"});
#else
  return system.ask<Rename>(to, 'n', 'e', 'w');
#endif
}
