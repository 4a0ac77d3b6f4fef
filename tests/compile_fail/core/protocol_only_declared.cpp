// expect: casty::protocol: the protocol is only declared
// expect-note: protocol_is_only_declared<Till>
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
struct Till : casty::protocol<Deposit> {};
#else
struct Till;
#endif

casty::behavior<Till> account() { return behaviors::receive<Till>(deposit); }
