// expect: casty::on_event: an event handler does not return the state
// expect-note: event_handler_must_return_the_state<Added, void>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto commands = casty::on_command<Get>(get);
const auto made = behaviors::entity(0L, events, commands);
#else
const auto copying = casty::on_event<Added>([](long sum, Added) { ++sum; });
const auto commands = casty::on_command<Get>(get);
const auto made = behaviors::entity(0L, copying, commands);
#endif
