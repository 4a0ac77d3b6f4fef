/// @file
/// Seeded scenarios with clients. A broken promise throws `testkit::unexpected`.
#pragma once

#include <cstdint>

#include "casty/simulation.hpp"

namespace support::clients {

// Under the load of clients_program.hpp.
casty::simulation::report run_random_faults(std::uint64_t seed);
casty::simulation::report run_member_failures(std::uint64_t seed);
casty::simulation::report run_rolling_update(std::uint64_t seed);
casty::simulation::report run_replacement(std::uint64_t seed);
casty::simulation::report run_full_restart(std::uint64_t seed);

// One client holds a lock, and another node waits for it.
casty::simulation::report run_absent_holder(std::uint64_t seed);
casty::simulation::report run_lost_lock(std::uint64_t seed);
casty::simulation::report run_restart_under_lock(std::uint64_t seed);

/// The polls of a client arrive at about the time of its removal.
casty::simulation::report run_late_renewal(std::uint64_t seed);
/// Without nodes: a client gets an update after some of many random commands.
casty::simulation::report run_random_updates(std::uint64_t seed);

}  // namespace support::clients
