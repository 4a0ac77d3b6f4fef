// expect: casty::entity_outbox: the receiver is not an entity
// expect-note: outbox_needs_an_entity_instead_of<casty::actor_ref<Order>
#include "casty/sharding/entity_type.hpp"

#include "../support/stored_messages.hpp"

constexpr casty::entity_type<Order> orders("orders");

void handle(context& ctx) {
#ifdef CASTY_CONTROL
  ctx.outbox().tell<Expire>(orders["7"]);
#else
  ctx.outbox().tell<Expire>(ctx.self());
#endif
}
