// expect: casty::behaviors::entity: a command handler cannot be a coroutine
// expect-note: entity_handler_cannot_wait_use_call<Get>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto commands = casty::on_command<Get>(get);
const auto made = behaviors::entity(0L, events, commands);
#else
const auto commands = casty::on_command<Get>([](Get) -> casty::task<long> { co_return 1; });
const auto made = behaviors::entity(0L, events, commands);
#endif
