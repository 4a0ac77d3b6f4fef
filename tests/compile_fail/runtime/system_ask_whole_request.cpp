// expect: deleted
// expect-note: ask<Request>(ref)
#include "casty/actor.hpp"

struct GetBalance {
  casty::reply_to<long> reply_to;
};

long balance_of(casty::actor_system& system, casty::actor_ref<GetBalance> account) {
#ifdef CASTY_CONTROL
  return system.ask<GetBalance>(account).get();
#else
  return system.ask(account, GetBalance{casty::ignored}).get();
#endif
}
