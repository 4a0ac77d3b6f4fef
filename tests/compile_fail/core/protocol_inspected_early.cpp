// expect: casty::protocol: a protocol is only declared
// expect-note: inspect_declared_protocol<*Till
// lines: g++ 16 clang 26
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
struct Till : casty::protocol<Deposit> {};
#else
struct Till;
#endif

bool takes_deposits() { return casty::accepts<Till, Deposit>; }
