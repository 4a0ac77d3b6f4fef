// expect: casty::behaviors::stash: the handlers of an entity
// expect-note: stash_needs_a_later_behavior_of<Both>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto commands = casty::on_command<Both>(get, behaviors::ignore<Put>);
#else
const auto commands = casty::on_command<Both>(get, behaviors::stash<Put>);
#endif

const auto made = behaviors::entity(0L, events, commands);
