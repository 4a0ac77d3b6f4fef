// expect: casty::on_command: a command handler cannot change the state
// expect-note: command_cannot_change_the_state_use_persist<Put>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto commands = casty::on_command<Put>([](const long&, Put) {});
const auto made = behaviors::entity(0L, events, commands);
#else
const auto commands = casty::on_command<Put>([](long& sum, Put) { ++sum; });
const auto made = behaviors::entity(0L, events, commands);
#endif
