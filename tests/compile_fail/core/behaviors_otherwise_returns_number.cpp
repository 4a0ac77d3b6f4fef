// expect: casty::behaviors::otherwise: the handler has an unsupported result
// expect-note: otherwise_must_return_same_or_a_behavior<int>
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
auto account = behaviors::receive<Deposit>(behaviors::otherwise([] {}));
#else
auto account = behaviors::receive<Deposit>(behaviors::otherwise([] { return 1; }));
#endif
