// expect: casty::entity_context::call: the protocol lacks an outcome of this call
// expect-note: outcome_of_call_is_not_in_the_protocol<casty::unanswered<Mail>, Mailer>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
void handle(context<Mailer>& ctx) { ctx.call(Mail{}); }
#else
void handle(context<Mailer>& ctx) { ctx.call(Mail{}, casty::duration::seconds(1)); }
#endif
