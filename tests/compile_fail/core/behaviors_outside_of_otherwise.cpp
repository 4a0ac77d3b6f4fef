// expect: casty::behaviors: a message has no handler
// expect-note: no_handler_for<GetBalance>
#include "casty/actor.hpp"

#include "../support/bank.hpp"

constexpr auto others = behaviors::otherwise<Deposit, Withdraw>([] {});

#ifdef CASTY_CONTROL
auto account = behaviors::receive<Account>(withdraw, balance, others);
#else
auto account = behaviors::receive<Account>(withdraw, others);
#endif
