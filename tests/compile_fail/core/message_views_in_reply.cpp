// expect: casty::actor_ref: the message or reply has a view
// expect-note: message_contains_a_view<*string_view
#include <string>

#include "casty/actor.hpp"

#ifdef CASTY_CONTROL
using Data = std::string;
#else
using Data = std::string_view;
#endif

void reply(const casty::reply_to<Data>& asker) { asker.tell("1"); }
