// expect: casty::behaviors::each: the function does not accept
// expect-note: each_cannot_call_its_function_with<Withdraw>
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
auto account = behaviors::receive<Account>(behaviors::each<Deposit>(deposit), withdraw, balance);
#else
auto account = behaviors::receive<Account>(behaviors::each<Deposit, Withdraw>(deposit), balance);
#endif
