/// @file
/// The option `--aged`: runs a benchmark in a process whose memory looks as after a long run.
#pragma once

#include <cstdint>
#include <random>

#include "casty/actor.hpp"

namespace bench {

/// Spawns `count` actors, lets them send messages to random others, and stops them in random order.
void run_random_round(casty::actor_system& system, std::int64_t count, std::minstd_rand& random);

void age_memory();

}  // namespace bench
