// expect: casty::ask_all: the message of ask_all or ask_any is not a request
// expect-note: targets_take_no_such_request<Account, Deposit>
#include "casty/runtime/ask_many.hpp"

#include "../support/bank.hpp"

void survey(casty::actor_context<Account>& ctx, casty::actor_ref<Account> (&refs)[2]) {
#ifdef CASTY_CONTROL
  (void)ctx.ask_all<GetBalance>(refs);
#else
  (void)ctx.ask_all<Deposit>(refs, 1);
#endif
}
