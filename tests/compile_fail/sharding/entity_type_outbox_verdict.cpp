// expect: casty::entity_outbox: the outbox ignores replies
// expect-note: outbox_would_lose_the_rejection_of<Pay>
#include "casty/cluster.hpp"

#include "../support/short_entity.hpp"

struct Pay {
  casty::reply_to<casty::verdict<casty::done, int>> reply_to;
};
struct Order : casty::protocol<Pay, Get> {};
constexpr casty::entity_type<Order> orders("orders");

#ifdef CASTY_CONTROL
void handle(context<Put>& ctx) { ctx.outbox().tell<Get>(orders["a"]); }
#else
void handle(context<Put>& ctx) { ctx.outbox().tell<Pay>(orders["a"]); }
#endif
