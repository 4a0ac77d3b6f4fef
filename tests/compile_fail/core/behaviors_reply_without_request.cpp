// expect: casty::behaviors: a handler has an unsupported result
// expect-note: handler_must_return_same_or_a_behavior<Deposit, int>
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
auto account = behaviors::receive<Deposit>([](Deposit) {});
#else
auto account = behaviors::receive<Deposit>([](Deposit m) { return m.cents; });
#endif
