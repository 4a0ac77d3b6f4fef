// expect: casty::outbox: a field of the message is left out, and has no default
// expect-note: outbox_message_lacks_a_value_for<SaleEnded, casty::field<1>
#include "casty/cluster.hpp"

#include "../support/short_entity.hpp"

struct SaleEnded {
  bool is_sold;
  int seats = 0;
};
constexpr casty::entity_type<SaleEnded> shows("shows");

#ifdef CASTY_CONTROL
void handle(context<Put>& ctx) { ctx.outbox().tell<SaleEnded>(shows["a"], true); }
#else
void handle(context<Put>& ctx) { ctx.outbox().tell<SaleEnded>(shows["a"]); }
#endif
