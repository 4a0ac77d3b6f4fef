// expect: view_of_temporary*Say*a view in the message or reply refers to a temporary
// flags: -Werror=deprecated-declarations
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
