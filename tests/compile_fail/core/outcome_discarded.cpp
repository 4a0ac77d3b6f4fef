// expect: nodiscard
// lines: g++ 19 clang 25
// flags: -Werror=unused-result
#include "casty/actor.hpp"

#include "../support/bank.hpp"

casty::outcome close_if_empty();

#ifdef CASTY_CONTROL
auto account = behaviors::receive<Deposit>([](Deposit) { return close_if_empty(); });
#else
auto account = behaviors::receive<Deposit>([](Deposit) { close_if_empty(); });
#endif
