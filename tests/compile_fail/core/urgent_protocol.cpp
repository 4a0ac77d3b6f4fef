// expect: casty::casty_urgent: a protocol cannot be urgent
// expect-note: urgent_mark_on_protocol<Alarms>
#include "casty/actor.hpp"

struct Halt {};
struct Alarms : casty::protocol<Halt> {
#ifndef CASTY_CONTROL
  static constexpr bool casty_urgent = true;
#endif
};

void halt(casty::actor_ref<Alarms> to) { to.tell(Halt{}); }
