// expect: pass_copy_of_state*Deposit*long*take it by reference
// lines: g++ 19 clang 25
// flags: -Werror=deprecated-declarations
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
