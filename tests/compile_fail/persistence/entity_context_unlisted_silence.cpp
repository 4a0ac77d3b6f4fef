// expect: outcome_of_call_is_not_in_the_protocol<casty::unanswered<Mail>, Mailer>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
void handle(context<Mailer>& ctx) { ctx.call(Mail{}); }
#else
void handle(context<Mailer>& ctx) { ctx.call(Mail{}, casty::duration::seconds(1)); }
#endif
