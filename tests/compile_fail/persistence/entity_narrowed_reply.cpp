// expect: casty::behaviors::entity: a command handler does not return the reply of its message
// expect-note: handler_must_return_the_reply_of<Get, long*, double>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto commands = casty::on_command<Get>(get);
const auto made = behaviors::entity(0L, events, commands);
#else
const auto commands = casty::on_command<Get>([](Get) { return 1.5; });
const auto made = behaviors::entity(0L, events, commands);
#endif
