// expect: nodiscard
// flags: -Werror=unused-result
#include "casty/actor.hpp"

#include "../support/bank.hpp"

casty::behavior<Account> frozen();

casty::behavior<Account> freeze() {
#ifdef CASTY_CONTROL
  return frozen();
#else
  frozen();
  return behaviors::same;
#endif
}
