// expect: casty::persistence: the receiver does not accept this reminder or outbox message
// expect-note: stored_message_is_not_in_the_protocol<Refund, Order>
#include "casty/persistence/command_context.hpp"

#include "../support/stored_messages.hpp"

void handle(context& ctx) {
#ifdef CASTY_CONTROL
  ctx.reminders().once("key", Expire{}, hour);
#else
  ctx.reminders().once("key", Refund{}, hour);
#endif
}
