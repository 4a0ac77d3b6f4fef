// expect: ProtocolLacksTheMessage = Screen
#include "casty/ddata.hpp"

struct Line {
  int number;
};
#ifdef CASTY_CONTROL
struct Screen : casty::protocol<casty::messages_missed, Line> {};
#else
struct Screen : casty::protocol<casty::messages_missed> {};
#endif

void join(const casty::distributed_data& data, const casty::actor_ref<Screen>& screen) {
  (void)data.topic<Line>("lobby").subscribe(screen);
}
