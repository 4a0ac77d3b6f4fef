// expect: casty::actor_ref: the number may not fit the field of the message
// expect-note: number_may_not_fit_the_field_of<Deposit, long
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
void send(casty::actor_ref<Account> to) { to.tell<Deposit>(5'000); }
#else
void send(casty::actor_ref<Account> to) { to.tell<Deposit>(5'000'000'000); }
#endif
