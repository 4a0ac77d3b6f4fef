// expect: casty::behaviors::entity: a command handler has the wrong parameters
// expect-note: entity_handler_may_take_only<Put, casty::entity_context<Put, Added>, long
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto commands = casty::on_command<Put>([](context<Put>&, Put) {});
const auto made = behaviors::entity(0L, events, commands);
#else
const auto commands = casty::on_command<Put>([](casty::command_context<Put>&, Put) {});
const auto made = behaviors::entity(0L, events, commands);
#endif
