// expect: inspect_declared_protocol*Till*include its definition
// lines: g++ 16 clang 26
// flags: -Werror=deprecated-declarations
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
struct Till : casty::protocol<Deposit> {};
#else
struct Till;
#endif

bool takes_deposits() { return casty::accepts<Till, Deposit>; }
