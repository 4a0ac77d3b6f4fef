// expect: casty::ask: the request has more fields before its reply_to
// expect-note: fields_before_reply_to_are_missing<Withdraw>
#include "casty/sharding/entity_ref.hpp"

struct Withdraw {
  int cents;
  casty::reply_to<bool> reply_to;
};

auto ask(casty::actor_system& system, const casty::entity_ref<Withdraw>& to) {
#ifdef CASTY_CONTROL
  return system.ask<Withdraw>(to, 1);
#else
  return system.ask<Withdraw>(to);
#endif
}
