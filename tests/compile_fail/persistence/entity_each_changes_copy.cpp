// expect: casty::on_event
// expect-note: event_handler_must_return_the_state<Added, void>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto adding = behaviors::each<Added>([](auto& sum, auto) { ++sum; });
#else
const auto adding = behaviors::each<Added>([](auto sum, auto) { ++sum; });
#endif

const auto made =
    behaviors::entity(0L, casty::on_event<Added>(adding), casty::on_command<Get>(get));
