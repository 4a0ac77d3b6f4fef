// expect: casty::behaviors: a base class, an array or more than 12 fields
// expect-note: result_cannot_reach_the_reply_to_of<Quote>
#include "casty/actor.hpp"

#include "../support/bank.hpp"

struct Quote {
  char symbol[4];

#ifdef CASTY_CONTROL
  casty::reply_to<int> reply_to;
#else
  casty::reply_to<int> asker;
#endif
};

auto account = behaviors::receive<Quote>([](const Quote&) { return 1; });
