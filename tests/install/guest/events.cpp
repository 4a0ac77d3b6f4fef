#include "events.hpp"

#include <atomic>

// The host has other types named `Namesake`, `Secret` and `Local`.
struct Namesake {
  int first;
  int second;
};

namespace {

namespace behaviors = casty::behaviors;

struct Secret {};

}  // namespace

void publish_tick(casty::actor_system& system) { system.event_stream().publish(Tick{7}); }

void publish_larger_namesake(casty::actor_system& system) {
  system.event_stream().publish(Namesake{});
}

void publish_private_types(casty::actor_system& system) {
  struct Local {};
  system.event_stream().publish(Secret{});
  system.event_stream().publish(Local{});
}

int count_stopped_actors(casty::actor_system& system) {
  std::atomic<int> stopped = 0;
  casty::event_stream events = system.event_stream();
  const casty::scoped_subscription counting(
      events, events.subscribe([&](const casty::actor_stopped&) { ++stopped; }));
  system.spawn(behaviors::receive<Tick>([](Tick) { return behaviors::stopped; })).tell(Tick{});
  system.drain();
  return stopped;
}
