// expect: casty::exactly_once: the entity cannot store this reply
// expect-note: exactly_once_needs_a_reply_that_can_be_stored<casty::source<int>
#include "casty/cluster.hpp"
#include "casty/sources.hpp"

struct Export {
  casty::reply_to<casty::source<int>> reply_to;
};

void fetch(casty::clustered_actor_system& node, const casty::entity_ref<Export>& table) {
#ifdef CASTY_CONTROL
  (void)node.ask<Export>(table);
#else
  (void)node.ask<Export>(table.exactly_once());
#endif
}
