// expect: casty::behaviors: a message has more than one handler
// expect-note: handlers_do_not_fit<Account, casty::more_than_one_handler_for<Deposit>
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
auto account = behaviors::receive<Account>(behaviors::ignore<Deposit>, withdraw, balance);
#else
auto account = behaviors::receive<Account>(deposit, behaviors::ignore<Deposit>, withdraw, balance);
#endif
