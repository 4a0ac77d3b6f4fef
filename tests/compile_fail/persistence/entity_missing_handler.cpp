// expect: casty::behaviors: a message has no handler
// expect-note: no_handler_for<Get>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto commands = casty::on_command<Both>(get, [](Put) {});
const auto made = behaviors::entity(0L, events, commands);
#else
const auto commands = casty::on_command<Both>([](Put) {});
const auto made = behaviors::entity(0L, events, commands);
#endif
