// The part of the plugin that publishes and subscribes. It has no RTTI, which cereal would need.
#pragma once

#include "casty/actor.hpp"

struct Tick {
  int number;
};

void publish_tick(casty::actor_system& system);
void publish_private_types(casty::actor_system& system);
void publish_larger_namesake(casty::actor_system& system);
int count_stopped_actors(casty::actor_system& system);
