// expect: casty::persistence: the receiver does not accept this reminder or outbox message
// expect-note: stored_message_is_not_in_the_protocol<Refund, Order>
#include "casty/sharding/entity_type.hpp"

#include "../support/stored_messages.hpp"

constexpr casty::entity_type<Order> orders("orders");

void handle(context& ctx) {
#ifdef CASTY_CONTROL
  ctx.outbox().tell<Pay>(orders["7"], 100);
#else
  ctx.outbox().tell<Refund>(orders["7"]);
#endif
}
