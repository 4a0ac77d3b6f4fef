// expect: casty::casty_urgent: the member is not a static constant
// expect-note: urgent_mark_is_not_a_constant<Halt>
// lines: g++ 16 clang 30
#include "casty/actor.hpp"

struct Halt {
#ifdef CASTY_CONTROL
  static constexpr bool casty_urgent = true;
#else
  bool casty_urgent = true;
#endif
};

void halt(casty::actor_ref<Halt> to) { to.tell(Halt{}); }
