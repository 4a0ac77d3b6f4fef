// expect: casty::behaviors::with_state: a handler takes a copy of the state
// expect-note: handler_changes_only_a_copy_of_the_state<Deposit, long
#include "casty/actor.hpp"

struct Deposit {
  long cents;
};

#ifdef CASTY_CONTROL
using State = long&;
#else
using State = long;
#endif

casty::behavior<Deposit> account() {
  return casty::behaviors::with_state<Deposit>(0L, [](State balance, const Deposit& m) {
    balance += m.cents;
    return casty::behaviors::same;
  });
}
