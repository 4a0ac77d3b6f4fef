// expect: casty::ask_all: *include casty/runtime/ask_many.hpp
// expect-note: ask_many_is_not_included<GetBalance>
#include "casty/actor.hpp"
#ifdef CASTY_CONTROL
#include "casty/runtime/ask_many.hpp"
#endif

#include "../support/bank.hpp"

void survey(casty::actor_context<Account>& ctx, casty::actor_ref<Account> (&refs)[2]) {
  ctx.pipe_to_self(ctx.ask_all<GetBalance>(refs).within(casty::duration::seconds(1)),
                   [](auto all) { (void)all->size(); });
}
