/// @file
/// Scenarios for the limits that the sender of an ask applies. A broken promise is an exception.
#pragma once

#include <cstdint>

#include "support/backlog_program.hpp"

namespace support::backlogs {

/// A client opens more asks than `requests_max`, and then more than its threads may queue.
simulation::report run_client_limits(std::uint64_t seed);
/// A member sends more `exactly_once` requests to a blocked entity than it may queue.
simulation::report run_full_sender_queue(std::uint64_t seed);
/// An entity is so quick that its backlog forms in the queue of the sender.
simulation::report run_standing_sender_queue(std::uint64_t seed);
/// Explicit `exactly_once` requests queue up behind a slow link, until they are late.
simulation::report run_late_sender_queue(std::uint64_t seed);
/// Large messages wait for a shard that has no owner yet.
simulation::report run_waiting_bytes(std::uint64_t seed);

}  // namespace support::backlogs
