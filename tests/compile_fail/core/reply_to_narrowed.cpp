// expect: narrow_value_for_reply*int*long*the value may not fit the reply
// lines: g++ 14 clang 25
// flags: -Werror=deprecated-declarations
#include "casty/actor.hpp"

#ifdef CASTY_CONTROL
void answer(const casty::reply_to<long>& asker, int balance) { asker.tell(balance); }
#else
void answer(const casty::reply_to<int>& asker, long balance) { asker.tell(balance); }
#endif
