// expect: casty::ask_all: the targets of ask_all or ask_any are not a range of refs
// expect-note: targets_must_be_a_range_of_refs<casty::actor_ref<Account>
#include "casty/runtime/ask_many.hpp"

#include "../support/bank.hpp"

void survey(casty::actor_context<Account>& ctx, casty::actor_ref<Account> (&refs)[2]) {
#ifdef CASTY_CONTROL
  (void)ctx.ask_all<GetBalance>(refs);
#else
  (void)ctx.ask_all<GetBalance>(refs[0]);
#endif
}
