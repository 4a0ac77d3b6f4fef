// expect: casty::subscribe_members: a callback takes an event that is not about members
#include "casty/cluster.hpp"

void follow(casty::clustered_actor_system& node) {
#ifdef CASTY_CONTROL
  node.subscribe_members([](const casty::member_up& /*event*/) {});
#else
  node.subscribe_members([](const casty::dead_letter& /*event*/) {});
#endif
}
