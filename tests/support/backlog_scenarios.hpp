/// @file
/// The promises of docs/overload.md, as scenarios. A broken promise is an exception.
#pragma once

#include <cstdint>

#include "support/backlog_program.hpp"

namespace support::backlogs {

/// An entity with handlers of 20 ms can answer so many requests in a second.
inline constexpr double capacity = 50;

/// Checks a promise. CASTY_FIGURES=yes prints the share.
void expect_share(simulation::cluster& c, const char* promise, double share, double least);

/// An open-loop load of `times` the capacity keeps 80 % of it, and then the entity recovers.
simulation::report run_overload(std::uint64_t seed, double times, bool is_once,
                                std::optional<unsigned> caller);
/// The same for 100,000 entities, whose starts overload the disks.
simulation::report run_many_starts(std::uint64_t seed, double times);
/// One request takes 10 s, and callers repeat theirs twice.
simulation::report run_stall(std::uint64_t seed, bool is_once);
/// A backlog of 15 s loses nothing when its shard should move.
simulation::report run_move(std::uint64_t seed, bool joins, bool occupies);
/// A stored message ends each process that handles it.
simulation::report run_crashes(std::uint64_t seed, bool is_delivery);

simulation::report run_standing_queue(std::uint64_t seed);
simulation::report run_blocked_handler(std::uint64_t seed);
simulation::report run_patient_requests(std::uint64_t seed);
simulation::report run_delivery_flood(std::uint64_t seed);
simulation::report run_throwing_commands(std::uint64_t seed);
/// Draws the options, the costs, the load, the bugs and the faults.
simulation::report run_bad_day(std::uint64_t seed);

}  // namespace support::backlogs
