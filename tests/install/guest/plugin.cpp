// The plugin of host.cpp.
#include <string>

#include "shared.hpp"

namespace {

namespace behaviors = casty::behaviors;

casty::actor_ref<Counter> spawn_counter(casty::actor_system& system) {
  const auto counter = system.spawn(behaviors::receive<Counter>(behaviors::ignore<Tick>,
                                                                [](const Get& m) {
                                                                  m.reply_to.tell(42);
                                                                  return behaviors::same;
                                                                }),
                                    "counter");
  casty::receptionist(system).register_service(casty::service_key<Counter>("counters"), counter);
  // Only the plugin has the descriptor of this protocol.
  casty::receptionist(system).register_service(casty::service_key<Get>("readers"), counter);
  return counter;
}

}  // namespace

extern "C" [[gnu::visibility("default")]] const Plugin plugin{
    &publish_tick,
    &publish_private_types,
    &publish_larger_namesake,
    &count_stopped_actors,
    &spawn_counter,
    [](casty::clustered_actor_system& node, const std::string& address) {
      return node.lookup<Counter>("/user/counter", address).get();
    },
    [](casty::testkit::probe<Tick>& probe) { return probe.expect<Tick>().number; }};
