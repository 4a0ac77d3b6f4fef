// expect: ProtocolLacksKeyChanged = Screen
#include "casty/ddata.hpp"

#ifdef CASTY_CONTROL
struct Screen : casty::protocol<casty::key_changed<int, double>> {};
#else
struct Screen : casty::protocol<casty::key_changed<int, int>> {};
#endif

void follow(const casty::distributed_data& data, const casty::actor_ref<Screen>& screen) {
  (void)data.map<int, double>("prices").watch(1, screen);
}
