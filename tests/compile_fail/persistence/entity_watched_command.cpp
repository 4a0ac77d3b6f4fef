// expect: casty::watched: the handler of a watched request must not change the entity
// expect-note: watched_handler_cannot_take_the_context<Get>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto commands = casty::on_command<Live>(get);
const auto made = behaviors::entity(0L, events, commands);
#else
const auto commands = casty::on_command<Live>([](context<Live>&, Get) { return 1L; });
const auto made = behaviors::entity(0L, events, commands);
#endif
