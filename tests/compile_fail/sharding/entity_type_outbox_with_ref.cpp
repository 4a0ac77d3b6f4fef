// expect: casty::persistence: a reminder or outbox message contains a ref
// expect-note: stored_message_cannot_contain_a_ref<Notify>
#include "casty/sharding/entity_type.hpp"

#include "../support/stored_messages.hpp"

constexpr casty::entity_type<Order> orders("orders");

void handle(context& ctx) {
#ifdef CASTY_CONTROL
  ctx.outbox().tell(orders["7"], Expire{});
#else
  ctx.outbox().tell(orders["7"], Notify{ctx.self()});
#endif
}
