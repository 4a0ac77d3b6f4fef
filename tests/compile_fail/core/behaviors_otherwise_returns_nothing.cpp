// expect: casty::behaviors: the handler of a request returns nothing
// expect-note: handler_returns_nothing_for_request<Withdraw>
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
auto account =
    behaviors::receive<Account>(deposit, behaviors::otherwise([] { return behaviors::same; }));
#else
auto account = behaviors::receive<Account>(deposit, behaviors::otherwise([] {}));
#endif
