// expect: casty::behaviors: a handler is overloaded
// expect-note: handler_needs_one_signature<Teller>
#include "casty/actor.hpp"

#include "../support/bank.hpp"

struct Teller {
  casty::outcome operator()(Deposit deposit) const;
#ifdef CASTY_CONTROL
  casty::outcome pay(const Withdraw& request) const;
#else
  casty::outcome operator()(const Withdraw& request) const;
#endif
};

casty::behavior<Deposit> account() { return behaviors::receive<Deposit>(Teller{}); }
