// expect: casty::reply_to: a reply needs a type
#include "casty/actor.hpp"

#ifdef CASTY_CONTROL
struct Done {};
using Reply = Done;
#else
using Reply = void;
#endif

struct Flush {
  casty::reply_to<Reply> reply_to;
};

void flush(const Flush& m) { (void)m; }
