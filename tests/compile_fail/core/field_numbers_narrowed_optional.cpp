// expect: casty::actor_ref: the number may not fit the field of the message
// expect-note: number_may_not_fit_the_field_of<SetLimit, long
// lines: g++ 20 clang 30
#include <optional>

#include "casty/actor.hpp"

#ifdef CASTY_CONTROL
using Cents = long;
#else
using Cents = int;
#endif

struct SetLimit {
  std::optional<Cents> cents;
};

void limit(casty::actor_ref<SetLimit> card, long cents) { card.tell<SetLimit>(cents); }
