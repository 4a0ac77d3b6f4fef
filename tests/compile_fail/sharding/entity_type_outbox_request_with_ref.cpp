// expect: casty::persistence: a reminder or outbox message contains a ref
// expect-note: stored_message_cannot_contain_a_ref<Subscribe>
#include "casty/sharding/entity_type.hpp"

#include "../support/stored_messages.hpp"

constexpr casty::entity_type<Order> orders("orders");

void handle(context& ctx) {
#ifdef CASTY_CONTROL
  ctx.outbox().tell<Pay>(orders["7"], 100);
#else
  ctx.outbox().tell<Subscribe>(orders["7"], ctx.self());
#endif
}
