/// @file
/// `casty entity --work`, `--retry` and `--drop`: the reminders and deliveries of an entity.
#pragma once

#include "arguments.hpp"

namespace tool {

/// A drop must have been confirmed. Returns the exit status.
[[nodiscard]] int order_work(const arguments& asked);

}  // namespace tool
