// expect: nodiscard
// flags: -Werror
#include "casty/persistence/verdict.hpp"

casty::verdict<casty::done, int> withdraw(bool is_covered) {
  if (!is_covered) {
#ifdef CASTY_CONTROL
    return casty::rejected(1);
#else
    casty::rejected(1);
#endif
  }
  return {};
}
