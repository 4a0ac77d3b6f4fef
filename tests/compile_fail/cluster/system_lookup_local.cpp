// expect: casty::wire: a type with casty_local cannot be stored or reach another node
// expect-note: casty::marked_as_local<Screen>
// lines: g++ 20 clang 25
#include "casty/cluster.hpp"

struct Draw {};
struct Screen : casty::protocol<Draw> {
#ifndef CASTY_CONTROL
  static constexpr bool casty_local = true;
#endif
};

void find(casty::clustered_actor_system& node) {
  (void)node.lookup<Screen>("/user/screen", "127.0.0.1:25520");
}
