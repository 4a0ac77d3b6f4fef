// expect: casty::behaviors: a handled or ignored message is not in the protocol
// expect-note: handler_outside_the_protocol_for<int>
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
using Till = casty::protocol<Deposit, int>;
#else
using Till = Deposit;
#endif

casty::behavior<Till> account() {
  return behaviors::receive<Till>(deposit, [](auto&, int) { return behaviors::same; });
}
