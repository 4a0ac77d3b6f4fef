// expect: casty::behaviors::with_state: the result could be the next state or the reply
// expect-note: handler_result_may_be_state_or_reply<GetInterest, long
#include "casty/actor.hpp"

struct GetInterest {
  casty::reply_to<long> reply_to;
};

casty::behavior<GetInterest> account() {
  return casty::behaviors::with_state<GetInterest>(1000L,
                                                   [](const long& sum, const GetInterest& m) {
#ifdef CASTY_CONTROL
                                                     m.reply_to.tell(sum / 100);
                                                     return casty::behaviors::same;
#else
    return sum / 100;
#endif
                                                   });
}
