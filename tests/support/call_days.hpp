/// @file
/// Scenarios for calls to the outside. A broken rule throws `casty::testkit::unexpected`.
#pragma once

#include <cstdint>

#include "casty/simulation.hpp"

namespace support::call_model {

/// Some rules hold only under conditions. For example, a crash permits a second attempt.
enum class day : std::uint8_t {
  failing_services,    ///< the cluster is healthy, and an operator drops calls
  storage_outage,      ///< services reply while nothing can be stored
  rolling_update,      ///< members stop in order, and shards move to their successors
  crashing_performer,  ///< one call crashes each process that performs it
  backlog,             ///< retries to dead destinations compete with new calls for the slots
  all_faults,          ///< outages, stops, kills, crashes and drops overlap
};

/// Simulates the day, and checks it against call_model.hpp.
casty::simulation::report run_day(day kind, std::uint64_t seed);
/// The seed also selects the kind of day.
casty::simulation::report run_any_day(std::uint64_t seed);

// A simulation cannot block a thread, so these two use a real node.

/// Hung attempts give up their slots, but no more than `abandoned_max` of them.
void run_hung_attempts(std::uint32_t abandoned_max);
/// That needs no option.
void run_hung_attempts_by_default();
/// `run_until_signal` returns true although a performer hangs. Such a node never frees its memory.
void run_stop_with_hung_attempt();

}  // namespace support::call_model
