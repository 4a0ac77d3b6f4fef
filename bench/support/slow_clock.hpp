/// @file
/// Slows down the clocks of this process, for programs that run under callgrind.
///
/// callgrind slows down a program, but not its clocks. So heartbeats, samples and short rounds
/// would add more instructions on a slow or busy machine, and nodes would lose their member leases.
#pragma once

#include <cstdint>

namespace bench {

/// From now on, each clock advances by one second in `factor` real seconds. Timeouts stretch
/// accordingly, but a wait that has already begun ends at its real time. Call it once.
void slow_down_clocks(std::int64_t factor);

}  // namespace bench
