// expect: casty::behaviors::entity: a base class, array or anonymous union hides
// expect-note: entity_cannot_reach_the_reply_to_of<Find>
#include "../support/short_entity.hpp"

struct Find {
#ifdef CASTY_CONTROL
  unsigned code : 4;
#else
  char code[4];
#endif
  casty::reply_to<long> reply_to;
};

const auto commands = casty::on_command<Find>([](long sum, const Find&) { return sum; });
const auto made = behaviors::entity(0L, events, commands);
