// expect: casty::read_only: the handler of a read must not change the entity
// expect-note: read_only_handler_cannot_take_the_context<Read>
#include "../support/short_entity.hpp"

struct Read {
#ifdef CASTY_CONTROL
  using access = int;
#else
  using access = casty::read_only;
#endif
  casty::reply_to<long> reply_to;
};

const auto commands = casty::on_command<Read>([](context<Read>&, const Read&) { return 1L; });
const auto made = behaviors::entity(0L, events, commands);
