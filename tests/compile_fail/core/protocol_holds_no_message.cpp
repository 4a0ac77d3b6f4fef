// expect: casty::protocol: a listed type cannot be a message
// expect-note(g++): protocol_holds_what_is_no_message<Withdraw*, int&>
// expect-note(clang): protocol_holds_what_is_no_message<Withdraw *, int &>
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
struct Wrong : casty::protocol<Deposit, Withdraw, int> {};
#else
struct Wrong : casty::protocol<Deposit, Withdraw*, int&> {};
#endif
