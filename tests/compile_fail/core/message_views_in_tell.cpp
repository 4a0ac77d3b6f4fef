// expect: casty::actor_ref: the message or reply has a view
// expect-note: message_contains_a_view<Say>
#include <string>

#include "casty/actor.hpp"

#ifdef CASTY_CONTROL
using Data = std::string;
#else
using Data = std::string_view;
#endif

struct Say {
  Data text;
};

void say(casty::actor_ref<Say> to) { to.tell<Say>(std::to_string(1)); }
