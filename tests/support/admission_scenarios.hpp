/// @file
/// Scenarios for admission by the expected wait. A broken promise is an exception.
#pragma once

#include <cstdint>

#include "support/backlog_program.hpp"

namespace support::backlogs {

/// One hosted entity gets `times` its capacity. Its callers give up after 5 s and retry, but casty
/// cannot see that, as with HTTP.
simulation::report run_hot_entity(std::uint64_t seed, double times);
/// 300 hosted entities get ten times the capacity of their workers.
simulation::report run_busy_workers(std::uint64_t seed);
/// Hosted entities that have yet to start get three times the capacity of their workers.
simulation::report run_spread_flood(std::uint64_t seed, std::uint64_t entities);
/// A burst of slow commands gets its first replies long before its end.
simulation::report run_slow_batch(std::uint64_t seed);
/// A member floods one peer over a slow link, and asks an idle entity of another peer.
simulation::report run_slow_peer(std::uint64_t seed);
/// A start waits for `running_max`, so asks that need a start are refused.
simulation::report run_waiting_start(std::uint64_t seed);

}  // namespace support::backlogs
