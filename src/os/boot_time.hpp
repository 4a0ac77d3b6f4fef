/// @file
/// The clock of leases, which also counts while the machine sleeps.
#pragma once

#include <chrono>

namespace casty::os {

[[nodiscard]] std::chrono::nanoseconds boot_time() noexcept;
/// The same clock, but up to 10 ms behind. That makes it faster on Linux.
[[nodiscard]] std::chrono::nanoseconds recent_boot_time() noexcept;

}  // namespace casty::os
