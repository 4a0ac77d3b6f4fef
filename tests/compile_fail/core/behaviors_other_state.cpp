// expect: casty::behaviors::with_state: a handler takes another type
// expect-note: handler_takes_another_state_than<Deposit, int, long
#include "casty/actor.hpp"

struct Deposit {
  long cents;
};

#ifdef CASTY_CONTROL
constexpr long first = 0;
#else
constexpr int first = 0;
#endif

auto account = casty::behaviors::with_state<Deposit>(
    first, [](long& balance, const Deposit& m) { balance += m.cents; });
