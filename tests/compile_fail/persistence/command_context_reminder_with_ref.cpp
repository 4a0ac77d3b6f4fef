// expect: casty::persistence: a reminder or outbox message contains a ref
// expect-note: stored_message_cannot_contain_a_ref<Notify>
#include "casty/persistence/command_context.hpp"

#include "../support/stored_messages.hpp"

void handle(context& ctx) {
#ifdef CASTY_CONTROL
  ctx.reminders().once("key", Expire{}, hour);
#else
  ctx.reminders().every("key", Notify{ctx.self()}, hour);
#endif
}
