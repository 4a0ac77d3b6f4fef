// expect: narrow_number_for_field*Deposit*long*the number may not fit the field
// lines: g++ 17 clang 26
// flags: -Werror=deprecated-declarations
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
void send(casty::actor_ref<Account> to) { to.tell<Deposit>(5'000); }
#else
void send(casty::actor_ref<Account> to) { to.tell<Deposit>(5'000'000'000); }
#endif
