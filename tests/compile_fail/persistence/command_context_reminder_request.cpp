// expect: casty::persistence: a reminder or outbox message contains a ref
// expect-note: stored_message_cannot_contain_a_ref<Pay>
#include "casty/persistence/command_context.hpp"

#include "../support/stored_messages.hpp"

void handle(context& ctx) {
#ifdef CASTY_CONTROL
  ctx.reminders().once("key", Expire{}, hour);
#else
  ctx.reminders().at("key", Pay{100, casty::ignored}, ctx.wall_time());
#endif
}
