// expect: casty::actor_ref: the arguments do not initialize the fields
// expect-note: arguments_do_not_fit_the_fields_of<Close, const char*>
#include "casty/actor.hpp"

struct Close {
  bool is_final;
};

#ifdef CASTY_CONTROL
void send(const casty::actor_ref<Close>& to, const char* text) { to.tell<Close>(text != nullptr); }
#else
void send(const casty::actor_ref<Close>& to, const char* text) { to.tell<Close>(text); }
#endif
