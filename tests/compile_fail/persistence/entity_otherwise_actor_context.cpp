// expect: casty::behaviors::entity: an otherwise takes an actor_context
// expect-note: otherwise_of_an_entity_may_take_only<casty::entity_context<Both, Added>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto rest = behaviors::otherwise([](context<Both>&) {});
#else
const auto rest = behaviors::otherwise([](casty::actor_context<Both>&) {});
#endif

const auto made = behaviors::entity(0L, events, casty::on_command<Both>(get, rest));
