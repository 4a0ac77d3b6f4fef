// expect: casty::behaviors::sharded: the factory has the wrong signature
// expect-note: factory_must_take_an_id_and_give_a_behavior<
#include <string>

#include "casty/cluster.hpp"

struct Ping {};

casty::behavior<Ping> listener() {
  return casty::behaviors::receive<Ping>([](Ping) { return casty::behaviors::same; });
}

#ifdef CASTY_CONTROL
const auto factory = [](const std::string&) { return listener(); };
#else
const auto factory = [](int) { return listener(); };
#endif

void describe() { (void)casty::behaviors::sharded(factory); }
