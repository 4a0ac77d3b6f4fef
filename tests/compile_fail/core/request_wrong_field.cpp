// expect: casty::actor_ref: the arguments do not initialize the fields
// expect-note: arguments_do_not_fit_the_fields_of<Withdraw, char
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
auto ask(casty::actor_system& system, casty::actor_ref<Account> to) {
  return system.ask<Withdraw>(to, 200);
}
#else
auto ask(casty::actor_system& system, casty::actor_ref<Account> to) {
  return system.ask<Withdraw>(to, "two hundred");
}
#endif
