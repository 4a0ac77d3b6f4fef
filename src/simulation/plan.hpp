/// @file
/// The faults of a simulated run, drawn before the run begins.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "casty/simulation/faults.hpp"

namespace casty::simulation {

/// With the kinds of a wrong machine.
inline constexpr unsigned all_fault_kinds = fault_kinds + 4;

/// Draws faults, sorted by their times, which are below `length`.
///
/// @throws  `casty::error` with bad_argument if options are out of range.
[[nodiscard]] std::vector<fault> draw_faults(std::uint64_t seed, unsigned nodes, duration length,
                                             const fault_options& options);

/// True for faults without a duration: connections break or lead nowhere, and nodes connect again.
[[nodiscard]] bool is_momentary(fault_kind kind) noexcept;

/// @throws  `casty::error` with bad_argument if the fault is not possible among so many nodes.
void check_fault(const fault& fault, unsigned nodes);
/// The same for a fault that is to be mended: its kind must have a duration.
void check_mended(const fault& fault, unsigned nodes);

/// "3.210 s".
[[nodiscard]] std::string seconds(duration span);

}  // namespace casty::simulation
