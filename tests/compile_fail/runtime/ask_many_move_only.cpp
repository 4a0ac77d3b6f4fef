// expect: casty::ask_all: ask_all and ask_any copy the fields for each target
// expect-note: fields_for_many_must_be_copyable<Store>
#include "casty/runtime/ask_many.hpp"

#include "../support/bank.hpp"

struct Ticket {
  Ticket() = default;
  Ticket(Ticket&&) = default;
};
struct Store {
  Ticket ticket;
  casty::reply_to<int> reply_to;
};

void survey(casty::actor_context<Account>& ctx, casty::actor_ref<Store> (&refs)[2]) {
#ifdef CASTY_CONTROL
  (void)ctx.ask<Store>(refs[0], Ticket());
#else
  (void)ctx.ask_any<Store>(refs, Ticket());
#endif
}
