// expect(g++): OnlyMembersRunEntities
// expect(clang): call to deleted member function 'spawn'
// expect-note: OnlyMembersRunEntities
#include "casty/cluster.hpp"

#ifdef CASTY_CONTROL
using Node = casty::clustered_actor_system;
#else
using Node = casty::cluster_client;
#endif

struct Ping {};

void start(Node& node, const casty::sharded_behavior<Ping>& entities) {
  (void)node.spawn(entities, "pings");
}
