// expect: narrow_number_for_field*Withdraw*double*the number may not fit the field
// lines: g++ 19 clang 26
// flags: -Werror=deprecated-declarations
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
auto ask(casty::actor_system& system, casty::actor_ref<Account> to) {
  return system.ask<Withdraw>(to, 2);
}
#else
auto ask(casty::actor_system& system, casty::actor_ref<Account> to) {
  return system.ask<Withdraw>(to, 2.5);
}
#endif
