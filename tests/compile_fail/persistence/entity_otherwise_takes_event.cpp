// expect: casty::behaviors::otherwise: the handlers of events have no context
// expect-note: otherwise_gets_no_argument_for<Added>
#include "../support/short_entity.hpp"

const auto rest = behaviors::otherwise([](const auto&) { return 0L; });

#ifdef CASTY_CONTROL  // no event is left to it
const auto applying = casty::on_event<Added>([](long& sum, Added) { ++sum; }, rest);
#else
const auto applying = casty::on_event<Added>(rest);
#endif

const auto made = behaviors::entity(0L, applying, casty::on_command<Get>(get));
