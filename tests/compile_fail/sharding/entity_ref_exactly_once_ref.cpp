// expect: casty::exactly_once: the entity cannot store this reply
// expect-note: exactly_once_needs_a_reply_that_can_be_stored<casty::actor_ref<Note>
#include "casty/cluster.hpp"

struct Note {};
struct Join {
#ifdef CASTY_CONTROL
  casty::reply_to<int> reply_to;
#else
  casty::reply_to<casty::actor_ref<Note> > reply_to;
#endif
};

void join(casty::clustered_actor_system& node, const casty::entity_ref<Join>& room) {
  (void)node.ask<Join>(room.exactly_once());
}
