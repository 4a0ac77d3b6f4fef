// expect: casty::actor_ref: the number may not fit the field of the message
// expect-note: number_may_not_fit_the_field_of<Withdraw, double>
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
