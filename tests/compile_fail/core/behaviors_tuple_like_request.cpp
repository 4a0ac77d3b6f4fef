// expect: casty::behaviors: a base class*std::tuple_size
// expect-note: result_cannot_reach_the_reply_to_of<Quote>
#include "casty/actor.hpp"

#include "../support/bank.hpp"

struct Quote {
  int symbol;
#ifdef CASTY_CONTROL
  casty::reply_to<int> reply_to;
#else
  casty::reply_to<int> asker;
#endif
};
template <>
struct std::tuple_size<Quote> : std::integral_constant<std::size_t, 1> {};

auto account = behaviors::receive<Quote>([](const Quote&) { return 1; });
