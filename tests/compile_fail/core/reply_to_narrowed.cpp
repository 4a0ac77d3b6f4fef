// expect: casty::reply_to: the value may not fit the reply
// expect-note: value_may_not_fit_the_reply<int, long
#include "casty/actor.hpp"

#ifdef CASTY_CONTROL
void answer(const casty::reply_to<long>& asker, int balance) { asker.tell(balance); }
#else
void answer(const casty::reply_to<int>& asker, long balance) { asker.tell(balance); }
#endif
